package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.FreePorts;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands against a running cluster and a real S3 server. */
@Tag("slow")
@Tag("backups")
class BucketBackupTest extends WithBackedUpCluster {
  private static SeaweedFs s3;

  @BeforeAll
  static void startStore(@TempDir Path directory) throws Exception {
    s3 = SeaweedFs.start(directory);
  }

  @AfterAll
  static void stopStore() {
    if (s3 != null) {
      s3.close();
    }
  }

  private CommandUnderTest run(String command) throws Exception {
    return cluster.attempt(command + " " + String.join(" ", s3.options()));
  }

  private CommandUnderTest runAs(String id, String secret, String command) throws Exception {
    return cluster.attempt(
        "%s --s3-endpoint %s --s3-key-file %s"
            .formatted(command, s3.endpoint(), s3.keyFile(id, secret)));
  }

  private static List<String> keys(String prefix) throws Exception {
    List<String> keys = new ArrayList<>();
    try (ObjectStore store = s3.open(prefix)) {
      store.list("", entry -> keys.add(entry.key()));
    }
    return keys;
  }

  @Test
  void aBucketIsWrittenListedVerifiedPrunedAndRestored() throws Exception {
    String url = s3.url("site/main");
    fill("t", LARGE);
    assertThat(run("backup --keep 2 --to " + url).requireSuccess().out())
        .containsPattern("Requests to " + url + ": \\d+ PUT, \\d+ GET, \\d+ LIST, \\d+ DELETE[.]");
    cluster.write("t", List.of("second"));
    List<String> second = cluster.read("t");
    run("backup --to " + url + "/").requireSuccess();
    cluster.write("t", List.of("third"));
    List<String> third = cluster.read("t");

    assertThat(run("backup --to " + url).requireSuccess().out())
        .contains("Deleted generation 1 of ", "3 MB, of which 0.000");

    assertThat(keys("site/main"))
        .contains("generations/2.json.gz", "generations/3.json.gz", "index.json.gz")
        .as("the large chunk, and a small one for each generation")
        .hasSize(6);
    assertThat(run("backup --list " + url).requireSuccess().out()).containsPattern("(?m)^3 .* t ");
    assertThat(run("backup --verify " + url).requireSuccess().out()).contains("Intact");
    start(1, Map.of());
    runAs(SeaweedFs.READER_KEY_ID, SeaweedFs.SECRET, "restore --from " + url).requireSuccess();
    run("restore --topic t --as old --generation 2 --from " + url).requireSuccess();
    assertThat(cluster.read("t")).isEqualTo(third);
    assertThat(cluster.read("old")).isEqualTo(second);
  }

  @Test
  void encryptionIsNotLostByForgettingItsOption() throws Exception {
    String backup = "backup --to " + s3.url("encrypted");
    fill("t", List.of("a"));
    run(backup + " --s3-encryption AES256").requireSuccess();

    run(backup).requireRejected(ExitCodes.FAILURE, "is written with --s3-encryption AES256");

    run("backup --verify " + s3.url("encrypted")).requireSuccess();
    run(backup + " --s3-encryption none").requireSuccess();
    run(backup).requireSuccess();
  }

  @Test
  void aDamagedObjectIsFoundAndCopiedAgain() throws Exception {
    String url = s3.url("damaged");
    List<String> records = fill("t", List.of("a"));
    run("backup --to " + url).requireSuccess();
    damageFirstChunk("damaged");
    run("backup --verify " + url).requireRejected(ExitCodes.FAILURE, "is damaged", "--no-quick");

    assertThat(run("backup --no-quick --keep 1 --to " + url).requireSuccess().err())
        .contains("t-0 is copied again");
    run("restore --topic t --as first --from " + url).requireSuccess();
    assertThat(cluster.read("first")).isEqualTo(records);
    cluster.delete("first");

    damageFirstChunk("damaged");
    cluster.write("t", List.of("b"));
    run("backup --to " + url).requireRejected(ExitCodes.FAILURE, "checksums", "again");
    assertThat(run("backup --to " + url).requireSuccess().err()).contains("t-0 is copied again");
    run("backup --verify " + url).requireSuccess();
  }

  private static void damageFirstChunk(String prefix) throws Exception {
    String key =
        keys(prefix).stream().filter(one -> one.endsWith(".log")).findFirst().orElseThrow();
    try (ObjectStore store = s3.open(prefix);
        InputStream in = store.get(key, 0, Long.MAX_VALUE)) {
      byte[] bytes = in.readAllBytes();
      bytes[bytes.length - 1] ^= 1;
      store.put(key, ObjectStore.Content.of(bytes));
    }
  }

  @Test
  void mistakesAreNamedAndChangeNothing() throws Exception {
    String backup = "backup --to " + s3.url("mistakes/main");
    fill("t", List.of("a"));
    run(backup).requireSuccess();
    List<String> before = keys("mistakes");

    CommandUnderTest wrong = runAs(SeaweedFs.KEY_ID, "not-the-secret", backup);
    wrong.requireRejected(ExitCodes.FAILURE, "the secret access key is wrong");
    assertThat(wrong.err()).doesNotContain("not-the-secret");
    runAs("nobody", "x", backup).requireRejected(ExitCodes.FAILURE, "does not know the access key");
    runAs(SeaweedFs.READER_KEY_ID, SeaweedFs.SECRET, backup)
        .requireRejected(ExitCodes.FAILURE, "cannot put", "do not allow this");
    run("backup --to s3://missing/main")
        .requireRejected(ExitCodes.FAILURE, "the bucket missing does not exist");
    run("backup --to " + s3.url("mistakes"))
        .requireRejected(ExitCodes.FAILURE, "neither empty nor", "contains main");
    run("backup --list " + s3.url("mistakes/other"))
        .requireRejected(ExitCodes.FAILURE, "no finished online backup");
    String closed = "http://127.0.0.1:" + FreePorts.take(1).get(0);
    cluster
        .attempt(
            "%s --timeout 1s --s3-endpoint %s --s3-key-file %s"
                .formatted(backup, closed, s3.keyFile("id", "secret")))
        .requireRejected(ExitCodes.FAILURE, "at " + closed + ": Connection refused; earlier");
    run("backup --to s3:/backups/main").requireRejected(ExitCodes.USAGE, "s3://BUCKET/PREFIX");
    run("backup --to " + backups).requireRejected(ExitCodes.USAGE, "is for a bucket");
    CommandUnderTest.run(System.in, "backup", "--config", "file", "--to", s3.url("mistakes"))
        .requireRejected(ExitCodes.USAGE, "goes only to a directory");

    assertThat(keys("mistakes")).isEqualTo(before);
  }
}

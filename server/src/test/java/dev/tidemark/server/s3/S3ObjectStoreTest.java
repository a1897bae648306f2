package dev.tidemark.server.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.env.ObjectStore.Content;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

/** The port's contract, against a real S3 server. */
@Tag("slow")
@Tag("backups")
class S3ObjectStoreTest {
  private static final Content TEXT = Content.of("abcdef".getBytes(UTF_8));
  private static SeaweedFs s3;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    s3 = SeaweedFs.start(directory);
  }

  @AfterAll
  static void stop() {
    if (s3 != null) {
      s3.close();
    }
  }

  private static String read(ObjectStore store, long position, long bytes) throws Exception {
    try (InputStream in = store.get("key", position, bytes)) {
      return in == null ? null : new String(in.readAllBytes(), UTF_8);
    }
  }

  @Test
  void rangesAreReadAndDeletionCanBeRepeated() throws Exception {
    try (ObjectStore store = s3.open("a b+c/\u00e4%20")) {
      store.put("key", TEXT);
      assertThat(read(store, 0, Long.MAX_VALUE)).isEqualTo("abcdef");
      assertThat(read(store, 2, 2)).isEqualTo("cd");
      assertThat(read(store, 4, 100)).isEqualTo("ef");
      List<String> keys = new ArrayList<>();
      store.list("", entry -> keys.add(entry.key() + " " + entry.bytes()));
      assertThat(keys).containsExactly("key 6");
      store.put("key", Content.of(new byte[0]));
      assertThat(read(store, 0, 1)).isEmpty();
      store.delete("key");
      store.delete("key");
      assertThat(read(store, 0, 1)).isNull();
    }
  }

  @Test
  void aListingSpansPagesAndARaceOfConditionalWritesHasOneWinner() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(8);
    try (ObjectStore store = s3.open("many")) {
      List<Callable<Boolean>> writes = new ArrayList<>();
      for (int i = 0; i < 1_050; i++) {
        String key = "folder-" + i % 7 + "/" + i;
        Callable<Boolean> write = () -> store.putIfAbsent(key, TEXT);
        writes.addAll(Collections.nCopies(i < 10 ? 8 : 1, write));
      }
      int winners = 0;
      for (var result : threads.invokeAll(writes)) {
        winners += result.get() ? 1 : 0;
      }
      List<String> keys = new ArrayList<>();
      store.list("", entry -> keys.add(entry.key()));

      assertThat(winners).isEqualTo(1_050);
      assertThat(keys).doesNotHaveDuplicates().hasSize(1_050);
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void contentThatDiffersFromItsDigestIsRejected() throws Exception {
    Content changed = new Content(Content.of(new byte[6]).source(), 6, TEXT.md5());
    S3Config config = SeaweedFs.config(s3.endpoint(), Duration.ZERO);
    try (ObjectStore store =
        S3ObjectStore.open(S3Location.parse(s3.url("digest")), config, s3.environment())) {
      assertThatThrownBy(() -> store.put("key", changed)).hasMessageContaining("BadDigest");
      assertThat(read(store, 0, 1)).isNull();
    }
  }

  @Test
  void theStoreEncryptsOnRequest() throws Exception {
    var config =
        new S3Config(
            S3Caller.COMMAND,
            s3.endpoint(),
            "us-east-1",
            S3Config.Credentials.ENV,
            null,
            "AES256",
            null,
            null,
            Duration.ofSeconds(20));
    try (ObjectStore store =
            S3ObjectStore.open(S3Location.parse(s3.url("secret")), config, s3.environment());
        S3Client client = s3.client()) {
      assertThat(store.putIfAbsent("key", TEXT)).isTrue();

      assertThat(read(store, 1, 3)).isEqualTo("bcd");
      assertThat(
              client
                  .headObject(one -> one.bucket(SeaweedFs.BUCKET).key("secret/key"))
                  .serverSideEncryptionAsString())
          .isEqualTo("AES256");
    }
  }
}

package dev.tidemark.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.server.s3.SeaweedFs;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore from a real S3 server. */
@Tag("slow")
@Tag("backups")
class BucketRestoreTest extends WithBackedUpCluster {
  @Test
  void aPrintedCommandReachesTheSameStore() throws Exception {
    fill("t", List.of("a", "b"));
    cluster.commit("g", "t", 1);
    try (SeaweedFs s3 = SeaweedFs.start(Files.createDirectory(dir.resolve("store")))) {
      String target = s3.url("main") + " " + String.join(" ", s3.options());
      cluster.run("backup --to " + target);

      String advice = cluster.run("restore --topic t --as copy --from " + target).err();
      cluster.run(advice.replaceFirst("(?s).*run: tidemark (.*) --bootstrap-server.*", "$1"));
    }

    assertThat(cluster.committed("g", "copy").offset()).isEqualTo(1);
  }
}

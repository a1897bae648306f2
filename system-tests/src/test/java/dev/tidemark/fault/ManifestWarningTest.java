package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.acl.CapturedLog;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.logging.Level;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A new replica waits for its manifest, so the operator must learn why it cannot be written. */
class ManifestWarningTest {
  @Test
  void repeatedFailuresAreLoggedOnce() throws IOException {
    LogId id = new LogId("orders", 0, new Uuid(5, 6));
    VirtualDisk disk = new VirtualDisk(1);
    VirtualClock clock = new VirtualClock(1_700_000_000_000L);
    FakeShard shard = new FakeShard(clock, 1);
    PartitionLog log =
        PartitionLog.open(
            id,
            disk.root().directory(id.dirName()),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            clock);
    log.files().useBackground(shard);
    log.manifest().apply(new LogEdit.SetCopied(new ReplicaManifest.Copied(5, 1)));
    disk.faults().failUnder("");

    try (CapturedLog warnings = new CapturedLog("dev.tidemark.log", Level.WARNING)) {
      for (int attempt = 0; attempt < 3; attempt++) {
        log.files().saveManifest();
        shard.runAll();
      }

      assertThat(log.manifest().isCommitted()).isFalse();
      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains("manifest of orders-0", "input/output error", "outside the ISR");
    }
  }
}

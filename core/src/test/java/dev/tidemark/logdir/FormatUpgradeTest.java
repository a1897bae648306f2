package dev.tidemark.logdir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;

class FormatUpgradeTest {
  private static final BrokerEpochFiles.Stored EPOCH = new BrokerEpochFiles.Stored(7, Set.of());
  private static final LogDirIdentity BEFORE =
      new LogDirIdentity("cluster", 1, Uuid.ONE_UUID, 3, true);
  private static final LogDirIdentity AFTER =
      new LogDirIdentity("cluster", 1, Uuid.ONE_UUID, 4, true);

  private static MetadataImage atLevel(int level) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(
        new FeatureLevelRecord()
            .setName(MetadataBootstrap.TIDEMARK_FEATURE)
            .setFeatureLevel((short) level));
    return delta.apply(MetadataProvenance.EMPTY);
  }

  /** The disk of a broker that was killed, and is starting again. */
  private static VirtualDisk usedDisk() throws IOException {
    VirtualDisk disk = new VirtualDisk(1);
    BEFORE.write(disk.root());
    disk.backUp();
    disk.restore(); // so that a rewritten file has another identity than this copy
    BrokerEpochFiles.write(disk.root(), EPOCH);
    PendingIncarnations.add(disk.root(), List.of(), "starting", 9);
    return disk;
  }

  @Test
  void theVersionRisesAtLevelFiveAndNeverFalls() throws IOException {
    Directory dir = usedDisk().root();
    FormatUpgrade upgrade = new FormatUpgrade(dir, BEFORE);
    upgrade.onCommit(atLevel(4));
    assertThat(LogDirIdentity.require(dir)).isEqualTo(BEFORE);

    upgrade.onCommit(atLevel(5));
    assertThat(LogDirIdentity.require(dir)).isEqualTo(AFTER);

    upgrade.onCommit(atLevel(4));
    LogDirectories.migrate(dir, AFTER);
    LogDirIdentity.setJournal(dir, false);
    LogDirIdentity.setJournal(dir, true);
    assertThat(LogDirIdentity.require(dir)).isEqualTo(AFTER);
  }

  @Test
  void theVersionRisesAgainAtLevelSixAndNeverFalls() throws IOException {
    Directory dir = usedDisk().root();
    FormatUpgrade upgrade = new FormatUpgrade(dir, BEFORE);
    upgrade.onCommit(atLevel(5));
    upgrade.onCommit(atLevel(6));
    assertThat(LogDirIdentity.require(dir).formatVersion()).isEqualTo(5);

    new FormatUpgrade(dir, LogDirIdentity.require(dir)).onCommit(atLevel(5));
    assertThat(LogDirIdentity.require(dir).formatVersion()).isEqualTo(5);
  }

  @Test
  void aFailedWriteIsRepeatedAtTheNextCommit() throws IOException {
    VirtualDisk disk = usedDisk();
    FormatUpgrade upgrade = new FormatUpgrade(disk.root(), BEFORE);
    disk.faults().failAt(disk.faults().changes());
    upgrade.onCommit(atLevel(5));
    assertThat(LogDirIdentity.require(disk.root())).isEqualTo(BEFORE);

    upgrade.onCommit(atLevel(5));
    assertThat(LogDirIdentity.require(disk.root())).isEqualTo(AFTER);
  }

  @Test
  void theDirectoryIsNotMistakenForACopyAfterAPowerLossAtAnyStep() throws IOException {
    VirtualDisk calm = usedDisk();
    long first = calm.faults().changes();
    new FormatUpgrade(calm.root(), BEFORE).onCommit(atLevel(5));
    assertIsTrusted(calm.root());

    for (long change = first; change < calm.faults().changes(); change++) {
      VirtualDisk disk = usedDisk();
      disk.faults().powerOffAt(change);
      assertThatThrownBy(() -> new FormatUpgrade(disk.root(), BEFORE).onCommit(atLevel(5)))
          .isInstanceOf(PowerLossError.class);
      disk.powerLoss(change);
      assertIsTrusted(disk.root());

      new FormatUpgrade(disk.root(), LogDirIdentity.require(disk.root())).onCommit(atLevel(5));
      assertThat(LogDirIdentity.require(disk.root())).isEqualTo(AFTER);
      assertIsTrusted(disk.root());
    }
  }

  private static void assertIsTrusted(Directory dir) throws IOException {
    assertThat(BrokerEpochFiles.read(dir)).isEqualTo(EPOCH);
    assertThat(PendingIncarnations.read(dir)).contains("starting");
  }
}

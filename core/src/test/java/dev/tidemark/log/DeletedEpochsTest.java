package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * Recovery cannot rebuild the leader epochs of segments that retention has deleted. With an
 * outdated epoch file, a follower would seem to diverge, and truncate committed offsets.
 */
class DeletedEpochsTest {
  private static final String VALUE = "x".repeat(300);

  /** Offset 0 is synced in epoch 1. Offset 1, in epoch 2, is not in the epoch file. */
  private static PartitionLog withUnsyncedEpoch(LogFixture fixture) throws Exception {
    fixture.settings = fixture.settings.withRetentionBytes(0);
    PartitionLog log = fixture.open();
    fixture.append(log, 1, VALUE);
    log.syncs().flushAndWait();
    fixture.append(log, 2, VALUE);
    return log;
  }

  private static void fillDisk(LogFixture fixture, PartitionLog log) {
    fixture.disk.faults().capacityBytes(fixture.disk.usedBytes());
    assertThatThrownBy(() -> fixture.append(log, 3, VALUE)).isInstanceOf(IOException.class);
  }

  @Test
  void aFailedLogThatRetentionEmptiesKeepsItsLastEpoch() throws Exception {
    LogFixture fixture = new LogFixture();
    PartitionLog log = withUnsyncedEpoch(fixture);
    fillDisk(fixture, log);
    fixture.disk.faults().capacityBytes(Long.MAX_VALUE);

    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);

    PartitionLog reopened = fixture.openAfterKill(1);
    assertThat(reopened.logStartOffset()).isEqualTo(2);
    assertThat(reopened.epochs().latestEpoch()).isEqualTo(2);
  }

  @Test
  void retentionDeletesAnOutdatedEpochFileThatItHasNoSpaceToReplace() throws Exception {
    LogFixture fixture = new LogFixture();
    PartitionLog log = withUnsyncedEpoch(fixture);
    log.rolls().roll();
    fixture.append(log, 3, VALUE);
    fillDisk(fixture, log);

    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);

    fixture.disk.faults().capacityBytes(Long.MAX_VALUE);
    assertThat(fixture.openAfterKill(1).epochs().trueEndOffsetForEpoch(2))
        .isEqualTo(new EpochEnd(2, 2));
  }

  @Test
  void aPowerLossAfterRetentionKeepsTheLastEpoch() throws Exception {
    for (int seed = 0; seed < 200; seed++) {
      LogFixture fixture = new LogFixture();
      PartitionLog log = withUnsyncedEpoch(fixture);
      FakeShard shard = new FakeShard(fixture.clock, 1);
      log.files().useBackground(shard);
      for (int pass = 0; pass < 2; pass++) { // the first one rolls
        log.retention().deleteOldSegments(2);
        shard.runAll();
      }
      assertThat(log.logStartOffset()).isEqualTo(2);

      fixture.disk.powerLoss(seed);

      PartitionLog recovered = fixture.open(new LogOpenOptions(false, 1, 0));
      if (recovered.logEndOffset() == 2) {
        assertThat(recovered.epochs().latestEpoch()).as("seed %d", seed).isEqualTo(2);
      }
    }
  }
}

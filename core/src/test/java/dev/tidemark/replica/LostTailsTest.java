package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.FileSlice;
import dev.tidemark.log.Batches;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.RemovedTail;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class LostTailsTest {
  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private VirtualDisk disk = new VirtualDisk(1);

  private Directory dir() {
    return disk.root().directory(ReplicaCluster.ID.dirName());
  }

  private PartitionLog open() throws Exception {
    return PartitionLog.open(
        ReplicaCluster.ID, dir(), LogConfig.defaults(), LogOpenOptions.unknown(), clock);
  }

  private void append(PartitionLog log, int epoch, String... values) throws Exception {
    log.append(Batches.plain(clock.wallMs(), values), epoch, AppendOrigin.CLIENT);
  }

  /** One batch with epoch 0 below three with epochs 1, 1 and 2. */
  private PartitionLog logToTruncate() throws Exception {
    PartitionLog log = open();
    append(log, 0, "kept");
    append(log, 1, "b", "c");
    append(log, 1, "d");
    append(log, 2, "e", "f", "g");
    return log;
  }

  private static void keep(
      PartitionLog log, LostTails tails, long offset, int epoch, long highWatermark, long nowMs)
      throws Exception {
    TailCopy copy = tails.copyFrom(log, offset, epoch, highWatermark);
    for (FileSlice part = copy.nextPart(); part != null; part = copy.nextPart()) {
      copy.copyPart(part);
    }
    tails.keep(copy, epoch, nowMs);
  }

  @Test
  void aLostTailReportsEpochsOffsetsRecordsAndBytes() throws Exception {
    PartitionLog log = logToTruncate();
    int bytes = StoredRecord.bytes(log, 1, 7).remaining();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 1, 5, 2, 99);
    assertThat(tails.all())
        .containsExactly(
            new LostTail(
                5,
                99,
                new RemovedTail(1, 6, 1, 2, 6, 1, bytes, bytes),
                "00000000000000000001-5.losttail"));
  }

  @Test
  void theRemovedBatchesAreKeptByteForByte() throws Exception {
    PartitionLog log = logToTruncate();
    ByteBuffer removed = StoredRecord.bytes(log, 1, 7);
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 1, 5, 1, 99);
    byte[] kept = dir().readAll(tails.all().get(0).file());
    assertThat(ByteBuffer.wrap(kept)).isEqualTo(removed);
  }

  @Test
  void aTruncationInsideABatchLosesTheWholeBatch() throws Exception {
    PartitionLog log = logToTruncate();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 2, 5, 1, 99);
    log.truncation().truncateTo(2);
    assertThat(log.logEndOffset()).isEqualTo(1);
    assertThat(tails.all().get(0).removed().firstOffset()).isEqualTo(1);
    assertThat(tails.all().get(0).removed().records()).isEqualTo(6);
  }

  @Test
  void nothingIsListedWhenNothingIsTruncated() throws Exception {
    PartitionLog log = logToTruncate();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 7, 5, 1, 99);
    assertThat(tails.all()).isEmpty();
    assertThat(dir().list()).noneMatch(name -> name.contains("lost"));
  }

  @Test
  void wholeBatchesAreKeptUpToTheSizeLimit() throws Exception {
    PartitionLog log = logToTruncate();
    int two = StoredRecord.bytes(log, 1, 4).remaining();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), two + 10);
    keep(log, tails, 1, 5, 1, 99);
    RemovedTail removed = tails.all().get(0).removed();
    assertThat(removed.keptBytes()).isEqualTo(two);
    assertThat(removed.records()).isEqualTo(6);
    assertThat(dir().readAll(tails.all().get(0).file())).hasSize(two);
  }

  @Test
  void withALimitOfZeroATailIsListedButNotKept() throws Exception {
    PartitionLog log = logToTruncate();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 0);
    keep(log, tails, 1, 5, 1, 99);
    assertThat(tails.all().get(0).removed().keptBytes()).isZero();
    assertThat(dir().list()).noneMatch(name -> name.endsWith(".losttail"));
  }

  @Test
  void theOldestTailsAreEvictedAndStayListed() throws Exception {
    PartitionLog log = logToTruncate();
    int bytes = StoredRecord.bytes(log, 1, 7).remaining();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), bytes);
    keep(log, tails, 4, 5, 1, 99);
    log.truncation().truncateTo(4);
    keep(log, tails, 1, 6, 1, 100);
    log.truncation().truncateTo(1);
    append(log, 7, "1", "2", "3", "4", "5", "6", "7", "8", "9");
    keep(log, tails, 1, 8, 1, 101);
    assertThat(tails.all()).hasSize(3);
    assertThat(tails.all().get(0).removed().keptBytes()).isZero();
    assertThat(tails.all().get(0).removed().records()).isEqualTo(3);
    long kept = tails.all().stream().mapToLong(tail -> tail.removed().keptBytes()).sum();
    assertThat(kept).isPositive().isLessThanOrEqualTo(bytes);
    assertThat(dir().list().stream().filter(name -> name.endsWith(".losttail")))
        .containsExactlyElementsOf(
            tails.all().stream()
                .filter(tail -> tail.removed().keptBytes() > 0)
                .map(LostTail::file)
                .sorted()
                .toList());
  }

  @Test
  void theListIsBounded() throws Exception {
    PartitionLog log = open();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 0);
    for (int i = 0; i <= LostTails.MAX_LISTED; i++) {
      append(log, i, "v");
      keep(log, tails, 0, i + 1, 0, i);
      log.truncation().truncateTo(0);
    }
    assertThat(tails.all()).hasSize(LostTails.MAX_LISTED);
    assertThat(tails.all().get(0).atMs()).isEqualTo(1);
  }

  @Test
  void theListSurvivesARestartAndTheOpeningOfTheLog() throws Exception {
    PartitionLog log = logToTruncate();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 1, 5, 1, 99);
    log.truncation().truncateTo(1);
    List<LostTail> before = tails.all();
    disk.processKill();
    LostTails after = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    assertThat(after.all()).isEqualTo(before);
    assertThat(dir().readAll(before.get(0).file())).isNotEmpty();
  }

  @Test
  void droppingATailDeletesItsFile() throws Exception {
    PartitionLog log = logToTruncate();
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    keep(log, tails, 1, 5, 1, 99);
    LostTail tail = tails.all().get(0);
    assertThat(LostTails.drop(dir(), tail.name())).isTrue();
    assertThat(LostTails.drop(dir(), tail.name())).isFalse();
    assertThat(tails.all()).isEmpty();
    assertThat(dir().list()).noneMatch(name -> name.endsWith(".losttail"));
  }

  @Test
  void aDamagedListIsReset() throws Exception {
    PartitionLog log = logToTruncate();
    dir().writeAtomically("lost-tails", new byte[] {1, 2, 3});
    LostTails tails = new LostTails(ReplicaCluster.ID, dir(), 1 << 20);
    assertThat(tails.all()).isEmpty();
    keep(log, tails, 1, 5, 1, 99);
    assertThat(new LostTails(ReplicaCluster.ID, dir(), 1 << 20).all()).hasSize(1);
  }

  @Test
  void aPowerLossAtAnyStepOfATruncationListsTheWholeTailOnce() throws Exception {
    int crashes = 0;
    boolean finished = false;
    for (long change = 0; !finished; change++) {
      disk = new VirtualDisk(change);
      PartitionLog log = logToTruncate();
      log.syncs().flushAndWait();
      ByteBuffer removed = StoredRecord.bytes(log, 1, 7);
      disk.faults().powerOffAt(disk.faults().changes() + change);
      try {
        truncate(log);
        finished = true;
      } catch (PowerLossError e) {
        crashes++;
        disk.powerLoss(change);
        disk.faults().powerOffAt(-1);
      }
      PartitionLog again = finished ? log : open();
      if (!finished) {
        truncate(again);
      }
      assertThat(again.logEndOffset()).isEqualTo(1);
      checkKept(removed, change);
    }
    assertThat(crashes).isGreaterThan(10);
  }

  private void truncate(PartitionLog log) throws Exception {
    keep(log, new LostTails(ReplicaCluster.ID, dir(), 1 << 20), 1, 5, 1, 99);
    log.truncation().truncateTo(1);
  }

  /**
   * A power loss during the truncation may split the tail into parts, but no batch may be missing.
   */
  private void checkKept(ByteBuffer removed, long change) throws Exception {
    List<LostTail> all = new LostTails(ReplicaCluster.ID, dir(), 1 << 20).all();
    assertThat(all).as("change %d", change).isNotEmpty();
    LostTail whole = all.get(0);
    assertThat(whole.removed().records()).isEqualTo(6);
    assertThat(ByteBuffer.wrap(dir().readAll(whole.file()))).isEqualTo(removed);
    assertThat(all.stream().filter(tail -> tail.removed().records() == 6)).hasSize(1);
  }
}

package dev.tidemark.log;

import static dev.tidemark.log.JournalFixture.FILE;
import static dev.tidemark.log.JournalFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The journal's file follows its use, and yields to records on a disk that fills. */
class JournalSizeTest {
  private static final int MIB = 1 << 20;

  private final JournalFixture node = new JournalFixture(128 * MIB);

  JournalSizeTest() throws IOException {}

  /** Returns the largest size of the file meanwhile. */
  private long writeFor(PartitionLog log, int seconds, int perSecond, int bytes) throws Exception {
    long peak = 0;
    for (int second = 0; second < seconds; second++) {
      for (int i = 0; i < perSecond; i++) {
        node.write(log, "x".repeat(bytes));
      }
      peak = Math.max(peak, node.data().size(FILE));
      node.shard.advance(1_000);
    }
    return peak;
  }

  @Test
  void theSecondWriteWaitsForTheJournalsCreation() throws Exception {
    PartitionLog log = node.open(0);
    node.write(log, "starts the mark");
    node.write(log, "journaled");

    assertThat(log.syncs().syncedEndOffset()).isEqualTo(1);
    assertThat(node.acknowledged).containsEntry(id(0), 2L);
  }

  @Test
  void aSteadyLoadReusesTheStartOfTheFile() throws Exception {
    PartitionLog log = node.openAndWarm(0);

    assertThat(writeFor(log, 60, 100, 100)).as("after frames of 24 MB").isLessThan(4 * MIB);
    node.write(log, "last");
    node.restartAfterPowerLoss(1);
    assertThat(node.open(0).logEndOffset()).isEqualTo(6_003);
    assertThat(node.expectedEnd(0)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void theSpaceOfABurstIsGivenBack(int laterPerSecond) throws Exception {
    PartitionLog log = node.openAndWarm(0);
    assertThat(writeFor(log, 1, 200, 60_000)).isGreaterThan(12 * MIB);

    long _ = writeFor(log, 100, laterPerSecond, 100);

    assertThat(node.data().size(FILE)).isLessThan(laterPerSecond == 0 ? 4096 : 3 * MIB);
    node.write(log, "last");
    assertThat(log.syncs().syncedEndOffset()).isLessThan(log.syncs().durableEndOffset());
    long end = log.logEndOffset();
    node.restartAfterPowerLoss(1);
    assertThat(node.open(0).logEndOffset()).isEqualTo(end);
    assertThat(node.expectedEnd(0)).isZero();
  }

  @Test
  void recordsGetTheLastSpaceOfTheDisk() throws Exception {
    PartitionLog log = node.openAndWarm(0);
    long _ = writeFor(log, 1, 200, 60_000);
    long capacity = log.sizeInBytes() + node.data().size(FILE) + 2 * MIB;
    node.disk.faults().capacityBytes(capacity);

    while (log.sizeInBytes() < capacity - 100_000) {
      long _ = writeFor(log, 1, 4, 10_000);
      assertThat(node.acknowledged).containsEntry(id(0), log.logEndOffset());
    }

    assertThat(node.data().size(FILE)).isLessThan(16_384);
  }

  @Test
  void anIdleJournalDoesNotGrowIntoADiskThatHasFilledMeanwhile() throws Exception {
    PartitionLog first = node.openAndWarm(0);
    PartitionLog second = node.openAndWarm(1);
    node.shard.advance(100_000);
    node.disk.faults().capacityBytes(node.disk.usedBytes() + 500_000);

    node.append(first, "x".repeat(100_000));
    node.append(second, "x".repeat(100_000));
    node.shard.runAll();

    assertThat(node.acknowledged.values()).containsOnly(3L);
    assertThat(node.data().size(FILE)).isLessThan(50_000);
  }

  /** The disk's free space jumps, so that the file grows, is shortened and is emptied. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noFaultWhileTheSizeChangesLosesARecordOrLooksLikeDamage(boolean isError) throws Exception {
    boolean wasReached = true;
    int change = 0;
    for (; wasReached; change++) {
      JournalFixture small = new JournalFixture(100_000);
      PartitionLog log = small.openAndWarm(0);
      DiskFaults faults = small.disk.faults();
      long at = faults.changes() + change;
      faults.failedSyncsDrop(true);
      faults.failAt(isError ? at : -1);
      faults.powerOffAt(isError ? -1 : at);
      try {
        changeSizes(small, log);
      } catch (DiskFaults.PowerLossError | IOException e) {
        assertThat(faults.changes()).isGreaterThan(at);
      }
      wasReached = faults.changes() > at;
      faults.failAt(-1);
      faults.powerOffAt(-1);
      small.restartAfterPowerLoss(change);

      assertThat(small.expectedEnd(0)).as("change %d", change).isZero();
      assertThat(small.open(0).logEndOffset())
          .as("change %d", change)
          .isGreaterThanOrEqualTo(small.acknowledged.get(id(0)));
    }
    assertThat(change).isGreaterThan(300);
  }

  private static void changeSizes(JournalFixture small, PartitionLog log) throws Exception {
    Random random = new Random(1);
    for (int freeBytes : new int[] {9_000_000, 600_000, 9_000_000, 60_000, 300_000, 9_000_000}) {
      small.disk.faults().capacityBytes(small.disk.usedBytes() + freeBytes);
      for (int i = 0; i < 20 && log.failure() == null; i++) {
        small.write(log, "x".repeat(random.nextInt(freeBytes > 100_000 ? 6_000 : 100)));
        small.shard.advance(i % 7 == 0 ? 1_000 : 0);
      }
    }
  }
}

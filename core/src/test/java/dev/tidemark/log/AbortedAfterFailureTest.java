package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An aborted record is never readable as committed, no matter at which step a change to its log
 * fails.
 */
class AbortedAfterFailureTest {
  private static final int PRODUCER = 7;
  private static final String CHECKSUM = "tidemark-txnindex-00000000000000000000";

  private LogFixture fixture = new LogFixture();

  /** A log whose first record belongs to an open transaction. */
  private PartitionLog openWithTransaction() throws Exception {
    fixture = new LogFixture();
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    log.append(Batches.keyed(PRODUCER, 0, 0, true, 1, "k", "aborted"), 1, AppendOrigin.COORDINATOR);
    return log;
  }

  private static void abort(PartitionLog log) throws Exception {
    log.append(Batches.marker(PRODUCER, 0, false, 0, 1), 1, AppendOrigin.COORDINATOR);
  }

  private void failAt(int fileOperation, boolean isBug) {
    int[] left = {fileOperation};
    fixture
        .disk
        .faults()
        .failWhere(path -> {
          boolean fails = left[0]-- == 0;
          if (fails && isBug) {
            throw new IllegalStateException("a bug");
          }
          return fails;
        });
  }

  /** Whether a read_committed consumer would get the record once the whole log is committed. */
  private static boolean servesTheAbortedRecord(PartitionLog log)
      throws LogOffsetOutOfRangeException {
    try {
      LogRead read = log.read(0, 1, true, log.lastStableOffset(log.logEndOffset()));
      return !read.isEmpty()
          && new BatchHeader().wrap(read.copyAndRelease(1 << 20), 0).recordCount() > 0
          && log.abortedTransactions(0, read.nextOffset()).isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theRecordStaysHiddenIfTheAppendOfItsMarkerFails(boolean isBug) throws Exception {
    for (int step = 0; ; step++) {
      PartitionLog log = openWithTransaction();
      failAt(step, isBug);
      if (catchThrowable(() -> abort(log)) == null) {
        assertThat(step).isGreaterThan(2);
        return;
      }
      assertThat(servesTheAbortedRecord(log)).as("step %d", step).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theRecordStaysHiddenIfTheSwapOfCompactedSegmentsFails(boolean isBug) throws Exception {
    for (int step = 0; ; step++) {
      PartitionLog log = openWithTransaction();
      log.rolls().roll();
      abort(log);
      log.rolls().roll();
      log.syncs().flushAndWait();
      Cleaner cleaner = Passes.start(log);
      for (int i = 0; cleaner.step(1 << 20) != Cleaner.Progress.SEGMENT_READY; i++) {
        assertThat(i).isLessThan(100);
      }
      failAt(step, isBug);
      if (catchThrowable(() -> Passes.swapIn(log, cleaner)) == null) {
        assertThat(step).isGreaterThan(10);
        return;
      }
      assertThat(servesTheAbortedRecord(log)).as("step %d", step).isFalse();
    }
  }

  /** Earlier releases and an interrupted swap leave no checksum, and a power loss a stale one. */
  @ParameterizedTest
  @ValueSource(
      strings = {"no checksum,kill", "no checksum,power loss", "stale checksum,kill", "power loss"})
  void theRecordStaysHiddenIfTheRebuildOfItsIndexIsInterrupted(String faults) throws Exception {
    boolean isInterrupted = true;
    for (int change = 0; isInterrupted; change++) {
      for (int seed = 0; seed < (faults.endsWith("kill") ? 1 : 20); seed++) {
        PartitionLog log = openWithTransaction();
        abort(log);
        log.rolls().roll();
        log.append(Batches.keyed(-1, 0, 0, false, 1, "k", "v"), 1, AppendOrigin.COORDINATOR);
        log.close(true);
        if (faults.startsWith("no checksum")) {
          fixture.dir().delete(CHECKSUM);
        } else if (faults.startsWith("stale checksum")) {
          fixture.overwrite(CHECKSUM, 0, new byte[12]); // the checksum of an empty index
        }
        fixture.dir().delete(FileNames.of(0, FileNames.TIME_INDEX));
        fixture.disk.writeBack();
        LogOpenOptions opening = new LogOpenOptions(false, 2, 0);

        fixture.disk.faults().powerOffAt(fixture.disk.faults().changes() + change);
        isInterrupted = catchThrowable(() -> fixture.open(opening)) instanceof PowerLossError;
        fixture.disk.faults().powerOffAt(-1);
        if (faults.endsWith("kill")) {
          fixture.disk.processKill();
        } else {
          fixture.disk.powerLoss(seed);
        }

        assertThat(fixture.open(opening).abortedTransactions(0, 1))
            .as("change %d, seed %d", change, seed)
            .hasSize(1);
      }
    }
  }
}

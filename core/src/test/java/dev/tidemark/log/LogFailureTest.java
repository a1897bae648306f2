package dev.tidemark.log;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.virtual.DiskFaults.Change;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class LogFailureTest {
  private final LogFixture fixture = new LogFixture();

  private void assertRejectsAppends(PartitionLog log) {
    assertThatThrownBy(() -> fixture.append(log, 1, "x"))
        .isInstanceOfSatisfying(
            AppendRejectedException.class,
            e -> assertThat(e.error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR))
        .hasMessageContaining("opened again");
    assertThatThrownBy(() -> log.close(true)).isInstanceOf(IOException.class);
  }

  @Test
  void afterAFailedWriteTheLogRejectsAppendsUntilItIsReopened() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      LogFixture own = new LogFixture();
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      own.disk.faults().failNext(Change.WRITE, 0);
      assertThatThrownBy(() -> own.append(log, 1, "b")).isInstanceOf(IOException.class);
      assertThat(log.logEndOffset()).isEqualTo(1);
      assertThat(LogFixture.bases(log)).containsExactly(0L);
      assertRejectsAppends(log);
      PartitionLog again = own.openAfterKill(0);
      assertThat(again.logEndOffset()).isBetween(1L, 2L);
      assertThat(own.append(again, 1, "c").baseOffset()).isEqualTo(again.logEndOffset() - 1);
    }
  }

  @Test
  void aLogReportsWhetherItsFailureInterruptedATruncation() throws Exception {
    for (boolean truncates : List.of(true, false)) {
      LogFixture own = new LogFixture();
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      own.append(log, 1, "b");
      FlushTask sync = truncates ? log.truncation().truncateToAsync(1, null) : log.syncs().flush();
      sync.fail(new IOException("the disk is gone"));

      assertThat(log.failure()).isNotNull();
      assertThat(log.status().hasFailedInTruncation()).isEqualTo(truncates);
    }
  }

  /** A log that reopens below its recovery point counts as damaged. */
  @Test
  void aTruncationThatFailsAtAnyStepLeavesNoOffsetAboveTheFiles() throws Exception {
    for (boolean fully : List.of(true, false)) {
      for (boolean isBug : List.of(true, false)) {
        int step = 0;
        while (failsToTruncate(fully, isBug, step)) {
          step++;
        }
        assertThat(step).isGreaterThan(3);
      }
    }
  }

  private static boolean failsToTruncate(boolean fully, boolean isBug, int step) throws Exception {
    LogFixture own = new LogFixture();
    own.settings = own.settings.withSegmentBytes(100);
    PartitionLog log = own.open();
    for (int i = 0; i < 4; i++) {
      own.append(log, 1, "rolls");
    }
    log.syncs().flushAndWait();
    int[] left = {step};
    own.disk
        .faults()
        .failWhere(path -> {
          boolean isDue = left[0]-- == 0;
          if (isDue && isBug) {
            throw new IllegalStateException("a bug");
          }
          return isDue;
        });
    Throwable thrown =
        catchThrowable(() -> {
          var _ =
              fully
                  ? log.truncation().truncateFullyAndStartAtAsync(0)
                  : log.truncation().truncateToAsync(1, null);
        });
    own.disk.faults().failWhere(path -> false);

    assertThat(own.openAfterKill(0).logEndOffset())
        .as("after a failure at step %d", step)
        .isGreaterThanOrEqualTo(log.syncs().recoveryPoint())
        .isGreaterThanOrEqualTo(log.syncs().syncedEndOffset());
    return thrown != null;
  }

  /** A clean shutdown would otherwise preserve the half-finished append. */
  @Test
  void anUnexpectedExceptionAtAnyStepOfAnAppendFailsTheLog() throws Exception {
    for (int step = 0; ; step++) {
      LogFixture own = new LogFixture();
      own.settings = own.settings.withSegmentBytes(100);
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      int[] left = {step};
      own.disk
          .faults()
          .failWhere(path -> {
            if (left[0]-- == 0) {
              throw new IllegalStateException("a bug");
            }
            return false;
          });
      Throwable thrown = catchThrowable(() -> own.append(log, 2, "rolls"));
      if (thrown == null) {
        assertThat(step).isGreaterThan(5);
        return;
      }
      assertThat(thrown).hasMessage("a bug");
      assertThatThrownBy(() -> own.append(log, 2, "c"))
          .hasMessageContaining("about to be reopened: append failed with an internal error");
      assertThatThrownBy(() -> log.close(true)).isInstanceOf(IOException.class);
      PartitionLog again = own.openAfterKill(0);
      assertThat(LogFixture.bases(again)).startsWith(0L).hasSize((int) again.logEndOffset());
    }
  }

  @Test
  void readsContinueAfterAFailedIndexWrite() throws Exception {
    for (int batches = 2; batches < 30; batches++) {
      LogFixture own = new LogFixture();
      own.settings = own.settings.withIndexIntervalBytes(0);
      PartitionLog log = own.open();
      for (int i = 0; i < batches; i++) {
        own.append(log, 1, "a");
      }
      own.disk.faults().failNext(Change.WRITE, 0);
      ByteBuffer entries = log.stateForRead().segments.active().unwrittenIndexEntries();
      assertThatThrownBy(log.rolls()::roll).isInstanceOf(IOException.class);

      assertThat(log.stateForRead().segments.active().unwrittenIndexEntries()).isEqualTo(entries);
      assertThat(new Prefetch(100).add(log, 1, 100, batches)).isEqualTo(Prefetch.Ready.NOW);
      assertThat(LogFixture.bases(log)).hasSize(batches);
    }
  }

  @Test
  void aFullDiskFailsTheAppendAndHarmsNothing() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.disk.faults().capacityBytes(250);
    assertThatThrownBy(() -> fixture.append(log, 1, "b".repeat(300)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no space left");
    assertRejectsAppends(log);
    fixture.disk.faults().capacityBytes(Long.MAX_VALUE);
    PartitionLog again = fixture.openAfterKill(0);
    assertThat(LogFixture.bases(again)).containsExactly(0L);
  }

  @Test
  void aFailedSyncDoesNotAdvanceTheSyncedEndOffset() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.disk.faults().failNext(Change.SYNC, 0);
    assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
    assertThat(log.syncs().syncedEndOffset()).isZero();
    assertRejectsAppends(log);
  }

  @Test
  void aReopenedLogRewritesThePagesThatAFailedSyncDropped() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      LogFixture own = new LogFixture();
      own.disk.faults().failedSyncsDrop(true);
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      log.syncs().flushAndWait();
      long recoveryPoint = log.syncs().recoveryPoint();
      own.append(log, 1, "b");
      log.rolls().roll();
      own.append(log, 1, "c");
      own.disk.faults().failNext(Change.SYNC, seed % 4);
      assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
      log.close(false);
      PartitionLog again = own.open(LogOpenOptions.afterFailure(recoveryPoint, 0));
      assertThat(LogFixture.bases(again)).containsExactly(0L, 1L, 2L);
      again.syncs().flushAndWait();
      long synced = again.syncs().recoveryPoint();
      own.disk.powerLoss(seed);
      PartitionLog last = own.open(new LogOpenOptions(false, synced, 0));
      assertThat(LogFixture.bases(last)).containsExactly(0L, 1L, 2L);
    }
  }

  /** Covers both recovery from the files and resuming from a summary. */
  @Test
  void theNextProcessSyncsTheRecordsThatAKilledOneFailedToSync() throws Exception {
    for (int seed = 0; seed < 40; seed++) {
      LogFixture own = new LogFixture();
      own.disk.faults().failedSyncsDrop(true);
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      log.syncs().flushAndWait();
      own.append(log, 1, "b");
      boolean goesOn = seed >= 20;
      if (!goesOn) { // a segment that was just rolled has no summary
        log.rolls().roll();
      }
      own.append(log, 1, "c");
      LogSummary left = log.files().summary();
      long recoveryPoint = log.syncs().recoveryPoint();
      own.disk.faults().failNext(Change.SYNC, goesOn ? 0 : seed % 4);
      assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
      own.disk.processKill();
      PartitionLog next =
          goesOn
              ? PartitionLog.resume(
                  LogFixture.ID, own.dir(), own.settings, requireNonNull(left), false, own.clock)
              : own.open(new LogOpenOptions(false, recoveryPoint, 0));
      next.syncs().rewriteAndFlush(0).runAndComplete();
      long synced = next.syncs().recoveryPoint();
      assertThat(next.syncs().syncedEndOffset()).isEqualTo(3);
      own.disk.powerLoss(seed);
      PartitionLog last = own.open(new LogOpenOptions(false, synced, 0));
      assertThat(LogFixture.bases(last)).containsExactly(0L, 1L, 2L);
    }
  }

  @Test
  void aFailedOpenLeavesNoFileOpen() throws Exception {
    for (int change = 0; change < 12; change++) {
      LogFixture own = new LogFixture();
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      log.rolls().roll();
      own.append(log, 1, "b");
      log.close(false);
      own.disk.faults().failAt(own.disk.faults().changes() + change);
      try {
        own.open(LogOpenOptions.afterFailure(0, 0)).close(false);
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("injected");
      }
      assertThat(own.disk.openFiles()).as("failure of change %s", change).isZero();
    }
  }

  @Test
  void aFailureIsReportedToTheListenerOnce() throws Exception {
    PartitionLog log = fixture.open();
    List<String> told = new ArrayList<>();
    log.status()
        .onFailure(
            new PartitionLog.FailureListener() {
              @Override
              public void onFailed(PartitionLog failed) {
                told.add(failed.failure());
              }

              @Override
              public void onReadFailed(PartitionLog failed) {
                told.add("a read");
              }
            });
    fixture.append(log, 1, "a");
    fixture.disk.faults().failNext(Change.WRITE, 0);
    assertThatThrownBy(() -> fixture.append(log, 1, "b")).isInstanceOf(IOException.class);
    fixture.disk.faults().failNext(Change.SYNC, 0);
    assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
    assertThat(told).singleElement().asString().contains("append failed");
  }

  @Test
  void syncsThatEndOutOfOrderRaiseTheSyncedEndInOrder() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    FlushTask first = log.syncs().flush();
    fixture.append(log, 1, "b");
    FlushTask second = log.syncs().flush();
    assertThat(log.syncs().isFlushing()).isTrue();
    second.run();
    second.succeed(true);
    assertThat(log.syncs().syncedEndOffset()).isZero();
    first.run();
    first.succeed(true);
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(2);
    assertThat(log.syncs().isFlushing()).isFalse();
  }

  @Test
  void aFlushWithNothingToSyncIsDoneAtOnce() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    log.syncs().flushAndWait();
    FlushTask task = log.syncs().flush();
    assertThat(task.isEmpty()).isTrue();
    assertThat(log.syncs().isFlushing()).isFalse();
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(1);
  }

  @Test
  void aSyncThatATruncationOvertakesDoesNotCount() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.append(log, 1, "b");
    FlushTask flush = log.syncs().flush();
    log.truncation().truncateTo(1);
    fixture.append(log, 2, "c");
    flush.run();
    flush.succeed(true);
    assertThat(log.syncs().syncedEndOffset())
        .as("what the truncation synced, without c")
        .isEqualTo(1);
    log.syncs().flushAndWait();
    assertThat(log.syncs().syncedEndOffset()).isEqualTo(2);
  }

  @Test
  void aCleanCloseSyncsTheFilesOfAPendingSync() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      LogFixture own = new LogFixture();
      PartitionLog log = own.open();
      own.append(log, 1, "a");
      log.rolls().roll();
      own.append(log, 1, "b");
      FlushTask late = log.syncs().flush();
      log.close(true);
      assertThat(late.run()).isTrue();
      late.succeed(true);
      assertThat(own.disk.openFiles()).isZero();
      own.disk.powerLoss(seed);
      PartitionLog again = own.open(new LogOpenOptions(true, 2, 0));
      assertThat(LogFixture.bases(again)).containsExactly(0L, 1L);
    }
  }

  @Test
  void aCloseIsNotCleanAfterASyncFailureThatHasNotBeenReportedYet() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    FlushTask flush = log.syncs().flush();
    fixture.disk.faults().failNext(Change.SYNC, 0);
    assertThatThrownBy(flush::run).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> log.close(true)).hasMessageContaining("A sync failed before");
    flush.fail(new IOException("told late"));
    assertThat(fixture.disk.openFiles()).isZero();
  }

  @Test
  void flushMessagesAndFlushMsTriggerASync() throws Exception {
    fixture.settings = fixture.settings.withFlushMessages(3).withFlushMs(1000);
    PartitionLog log = fixture.open();
    log.syncs().flushAndWait();
    assertThat(log.syncs().needsFlush()).isFalse();
    fixture.append(log, 1, "a", "b");
    assertThat(log.syncs().needsFlush()).isFalse();
    fixture.clock.advanceMs(1000);
    assertThat(log.syncs().needsFlush()).isTrue();
    log.syncs().flushAndWait();
    assertThat(log.syncs().needsFlush()).isFalse();
    fixture.append(log, 1, "a", "b", "c");
    assertThat(log.syncs().needsFlush()).isTrue();
    log.syncs().flushAndWait();
    log.rolls().roll();
    assertThat(log.syncs().needsFlush()).isTrue();
  }
}

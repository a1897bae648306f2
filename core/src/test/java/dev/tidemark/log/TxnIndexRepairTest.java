package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction index that is damaged while its log is served is never used, and is rebuilt. */
class TxnIndexRepairTest {
  private static final String INDEX = FileNames.of(0, FileNames.TXN_INDEX);

  private LogFixture fixture;
  private HeldBackground background;
  private PartitionLog log;
  private List<AbortedTxn> expected;

  private void start(int aborts) throws Exception {
    fixture = new LogFixture();
    fixture.settings = fixture.settings.withCompact(true);
    background = new HeldBackground();
    expected = new ArrayList<>();
    log = fixture.open();
    log.files().useBackground(background);
    runBackground();
    abort(aborts);
  }

  private void abort(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      long offset = log.logEndOffset();
      log.append(Batches.keyed(offset, 0, 0, true, 1, "k", "aborted"), 1, AppendOrigin.COORDINATOR);
      log.append(Batches.marker(offset, 0, false, 0, 1), 1, AppendOrigin.COORDINATOR);
      expected.add(new AbortedTxn(offset, offset, offset + 1, offset + 2));
    }
  }

  private void runBackground() {
    while (background.size() > 0) {
      background.runNext();
    }
  }

  private void lose(String name) throws IOException {
    log.syncs().flushAndWait();
    log.files().releaseIdleFiles();
    log.files().releaseIdleFiles();
    fixture.dir().delete(name);
  }

  private List<AbortedTxn> listed() throws IOException {
    return log.abortedTransactions(0, log.logEndOffset());
  }

  private void assertRejected() {
    assertThatThrownBy(this::listed).isInstanceOf(CorruptLogException.class);
  }

  private void assertRebuilt() throws IOException {
    runBackground();
    assertThat(listed()).isEqualTo(expected);
    log.close(true);
    assertThat(TxnIndexChecksum.unverified(fixture.dir(), fixture.dir().list())).isEmpty();
    assertThat(fixture.dir().list()).noneMatch(name -> name.endsWith(FileNames.TEMPORARY));
  }

  @ParameterizedTest
  @CsvSource({
    "lost,false",
    "lost,true",
    "shortened,false",
    "shortened,true",
    "changed,false",
    "changed,true"
  })
  void appendsAndRollsContinueDuringTheRebuild(String damage, boolean rolls) throws Exception {
    start(250);
    switch (damage) {
      case "lost" -> lose(INDEX);
      case "shortened" -> fixture.truncateFile(INDEX, 130 * 34);
      default -> fixture.overwrite(INDEX, 130 * 34 + 9, (byte) 7);
    }
    abort(1);
    assertRejected();
    abort(2);
    if (rolls) {
      log.rolls().roll();
      abort(1);
    }
    runBackground();
    abort(1);
    assertRebuilt();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 119, 120, 121, 240, 249})
  void aTruncatedIndexStillMatchesItsSums(int kept) throws Exception {
    start(250);
    log.truncation().truncateTo(2L * kept);
    expected.subList(kept, 250).clear();
    assertThat(listed()).isEqualTo(expected);
    abort(125);
    for (AbortedTxn txn : expected) {
      assertThat(log.abortedTransactions(txn.firstOffset(), txn.lastOffset())).containsExactly(txn);
    }
    assertRebuilt();
  }

  @Test
  void aTruncationRestartsTheRebuild() throws Exception {
    start(3);
    lose(INDEX);
    assertRejected();
    log.truncation().truncateTo(2);
    expected.subList(1, 3).clear();
    abort(3);
    assertRebuilt();
  }

  @Test
  void aRunningFlushSurvivesTheSwap() throws Exception {
    start(2);
    FlushTask flush = log.syncs().flush();
    fixture.truncateFile(INDEX, 0);
    assertRejected();
    runBackground();
    flush.runAndComplete();
    assertRebuilt();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionThatBeganInAnEarlierSegmentIsListed(boolean losesSnapshot) throws Exception {
    start(1);
    log.append(Batches.keyed(9, 0, 0, true, 1, "k", "aborted"), 1, AppendOrigin.COORDINATOR);
    log.rolls().roll();
    log.append(Batches.marker(9, 0, false, 0, 1), 1, AppendOrigin.COORDINATOR);
    expected = listed();
    lose(FileNames.of(3, FileNames.TXN_INDEX));
    if (losesSnapshot) {
      lose(ProducerSnapshots.name(3));
    }
    assertRejected();
    assertRebuilt();
  }

  @Test
  void aRollDoesNotWriteTheChecksumOfADamagedIndex() throws Exception {
    start(2);
    fixture.overwrite(INDEX, 9, (byte) 7);
    log.rolls().roll();
    log = fixture.openAfterCleanShutdown(log);
    assertThat(listed()).isEqualTo(expected);
  }

  @Test
  void aLogThatWasResumedUncheckedChecksItsIndexOnFirstUse() throws Exception {
    start(2);
    log.close(true);
    var stored = ByteBuffer.allocate(log.files().summary().sizeInBytes());
    log.files().summary().write(stored);
    fixture.truncateFile(INDEX, 34);
    log =
        PartitionLog.resume(
            LogFixture.ID,
            fixture.dir(),
            fixture.settings,
            LogSummary.read(stored.flip()),
            true,
            fixture.clock);
    log.files().useBackground(background);
    abort(1);
    assertRejected();
    assertRebuilt();
  }

  @Test
  void aFailedRebuildIsRepeatedAfterABackoff() throws Exception {
    start(2);
    lose(INDEX);
    assertRejected();
    fixture.disk.faults().failWhere(path -> true);
    runBackground();
    fixture.disk.faults().failWhere(path -> false);
    assertRejected();
    assertThat(background.size()).isZero();
    fixture.clock.advanceMs(1_000);
    assertRejected();
    assertRebuilt();
  }

  @Test
  void aPowerLossAtAnyStepLosesNoEntry() throws Exception {
    boolean isInterrupted = true;
    for (int change = 0; isInterrupted; change++) {
      for (int seed = 0; seed < 10; seed++) {
        start(2);
        lose(INDEX);
        assertRejected();
        abort(1);
        log.rolls().roll();
        log.syncs().flushAndWait();
        fixture.disk.faults().powerOffAt(fixture.disk.faults().changes() + change);
        isInterrupted = catchThrowable(this::runBackground) instanceof PowerLossError;
        fixture.disk.faults().powerOffAt(-1);
        fixture.disk.powerLoss(seed);
        log = fixture.open(new LogOpenOptions(false, 6, 0));
        assertThat(listed()).as("change %d, seed %d", change, seed).isEqualTo(expected);
      }
    }
  }
}

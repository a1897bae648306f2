package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.batch.EpochMarker;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction drops the batches below the log start offset, with their markers. */
class MarkerBelowLogStartTest {
  private static final long PRODUCER_ID = 7;

  private final LogFixture fixture = new LogFixture();

  @ParameterizedTest
  @CsvSource({"false, 2", "true, 2", "false, 3"})
  void aReplayLeavesOnlyTheTransactionsOpenThatHaveRecordsInTheLog(
      boolean beginsAnother, long laterStart) throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(
        Batches.keyed(PRODUCER_ID, 0, 0, true, nowMs, "a", "1"), 1, AppendOrigin.COORDINATOR);
    log.rolls().roll();
    log.append(Batches.marker(PRODUCER_ID, 0, true, 0, nowMs), 1, AppendOrigin.COORDINATOR);
    log.append(Batches.keyed(-1, 0, 0, false, nowMs, "b", "1"), 1, AppendOrigin.CLIENT);
    log.append(Batches.keyed(-1, 0, 0, false, nowMs, "b", "2"), 1, AppendOrigin.CLIENT);
    log.retention().advanceLogStartOffset(2, 4);
    fixture.compact(log);
    log.append(
        Batches.keyed(beginsAnother ? PRODUCER_ID : -1, 0, 1, beginsAnother, nowMs, "c", "1"),
        1,
        AppendOrigin.COORDINATOR);
    log.retention().advanceLogStartOffset(laterStart, 5);
    log.syncs().flushAndWait();
    fixture.disk.processKill();

    PartitionLog reopened = fixture.open(new LogOpenOptions(false, 0, laterStart));

    assertThat(reopened.lastStableOffset(5)).isEqualTo(beginsAnother ? 4 : 5);
  }

  @Test
  void aProducerOfWhichOnlyAMarkerIsLeftKeepsItsLastBatch() throws Exception {
    PartitionLog reopened = recoverWithOnlyAMarker(logWithDeletedBatch(), 1);
    long endOffset = reopened.logEndOffset();

    reopened.append(firstBatch(), 1, AppendOrigin.CLIENT);

    assertThat(reopened.logEndOffset()).as("the end after a duplicate").isEqualTo(endOffset);
  }

  /** Both clusters count producer ids from 0. A promotion shows in the epoch or in a marker. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProducerDoesNotGetTheBatchesOfTheSourcesProducerWithItsId(boolean hasPromotionMarker)
      throws Exception {
    PartitionLog log = logWithDeletedBatch();
    int epoch = 1 + (hasPromotionMarker ? 1 : TopicLink.PROMOTION_EPOCHS);
    if (hasPromotionMarker) {
      log.append(EpochMarker.ofPromotion(1, epoch), epoch, AppendOrigin.COORDINATOR);
    }
    PartitionLog reopened = recoverWithOnlyAMarker(log, epoch);
    long endOffset = reopened.logEndOffset();

    reopened.append(firstBatch(), epoch, AppendOrigin.CLIENT);

    assertThat(reopened.logEndOffset()).isEqualTo(endOffset + 1);
  }

  /** An older segment that retention has not deleted yet may show an outdated sequence. */
  @ParameterizedTest
  @CsvSource({
    "false, false, 0",
    "false, true, 0",
    "false, true, 1",
    "true, false, 0",
    "true, true, 0",
    "true, true, 1"
  })
  void aProducerKeepsItsDeletedLastBatch(boolean moves, boolean hasOlderSegment, int epoch)
      throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    log.append(firstBatch(), 1, AppendOrigin.CLIENT);
    if (hasOlderSegment) {
      log.rolls().roll();
    }
    int sequence = epoch == 0 ? 1 : 0;
    log.append(batch(epoch, sequence), 1, AppendOrigin.CLIENT);
    log.append(
        Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), "b", "1"), 1, AppendOrigin.CLIENT);
    log.retention().advanceLogStartOffset(2, 3);
    fixture.compact(log);

    PartitionLog after = moves ? move(log) : recover(log, 2);

    after.append(batch(epoch, sequence), 1, AppendOrigin.CLIENT);
    assertThat(after.logEndOffset()).as("the end after a duplicate").isEqualTo(3);
    after.append(batch(epoch, sequence + 1), 1, AppendOrigin.CLIENT);
    assertThat(after.logEndOffset()).isEqualTo(4);
  }

  @Test
  void aProducerOfWhichOnlyAMarkerIsMovedKeepsItsSequence() throws Exception {
    PartitionLog log = logWithDeletedBatch();
    log.append(
        Batches.marker(PRODUCER_ID, 0, false, 0, fixture.clock.wallMs()),
        1,
        AppendOrigin.COORDINATOR);
    PartitionLog copy = move(log);

    copy.append(batch(0, 1), 1, AppendOrigin.CLIENT);

    assertThat(copy.logEndOffset()).isEqualTo(log.logEndOffset() + 1);
  }

  private static PartitionLog move(PartitionLog log) throws Exception {
    PartitionLog copy = new LogFixture().open();
    CopySource source = new CopySource(log);
    source.start(copy);
    while (copy.logEndOffset() < log.logEndOffset()) {
      source.read(copy.logEndOffset(), 1 << 20).appendTo(copy);
    }
    source.finish(copy);
    return copy;
  }

  /** Only the newest snapshot still knows the producer's batch. */
  private PartitionLog logWithDeletedBatch() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    log.append(firstBatch(), 1, AppendOrigin.CLIENT);
    log.append(
        Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), "b", "1"), 1, AppendOrigin.CLIENT);
    log.retention().advanceLogStartOffset(1, 2);
    fixture.compact(log);
    return log;
  }

  private PartitionLog recoverWithOnlyAMarker(PartitionLog log, int epoch) throws Exception {
    ByteBuffer abort = Batches.marker(PRODUCER_ID, 0, false, 0, fixture.clock.wallMs());
    log.append(abort, epoch, AppendOrigin.COORDINATOR);
    return recover(log, 1);
  }

  private PartitionLog recover(PartitionLog log, long startOffset) throws Exception {
    log.syncs().flushAndWait();
    fixture.disk.processKill();
    return fixture.open(new LogOpenOptions(false, 0, startOffset));
  }

  private ByteBuffer firstBatch() {
    return batch(0, 0);
  }

  private ByteBuffer batch(int epoch, int sequence) {
    return Batches.keyed(PRODUCER_ID, epoch, sequence, false, fixture.clock.wallMs(), "a", "1");
  }

  @Test
  void withoutAGapATransactionBelowTheLogStartStaysOpen() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(
        Batches.keyed(PRODUCER_ID, 0, 0, true, nowMs, "a", "1"), 1, AppendOrigin.COORDINATOR);
    log.append(Batches.keyed(-1, 0, 0, false, nowMs, "b", "1", "c", "1"), 1, AppendOrigin.CLIENT);
    log.retention().advanceLogStartOffset(2, 3);

    assertThat(fixture.openAfterCleanShutdown(log).lastStableOffset(3)).isEqualTo(2);
  }
}

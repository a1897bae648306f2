package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.cleaner.CleanerBounds;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogCompactionTest {
  private static final CleanerBounds BOUNDS = new CleanerBounds(1 << 16, 0.9, 1 << 12);
  private static final long DELETE_RETENTION_MS = 60_000;

  private final LogFixture fixture = new LogFixture();
  private PartitionLog log;
  private long firstDirty = -1;

  @BeforeEach
  void open() throws IOException {
    fixture.settings =
        fixture.settings.withCompact(true).withDeleteRetentionMs(DELETE_RETENTION_MS);
    log = fixture.open();
  }

  private void append(@Nullable String... keysAndValues) throws Exception {
    log.append(
        Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), keysAndValues),
        1,
        AppendOrigin.CLIENT);
  }

  private void inTransaction(long producerId, int sequence, String... keysAndValues)
      throws Exception {
    log.append(
        Batches.keyed(producerId, 0, sequence, true, fixture.clock.wallMs(), keysAndValues),
        1,
        AppendOrigin.COORDINATOR);
  }

  private void end(long producerId, boolean commit) throws Exception {
    log.append(
        Batches.marker(producerId, 0, commit, 0, fixture.clock.wallMs()),
        1,
        AppendOrigin.COORDINATOR);
  }

  /** Compacts the whole log. Returns false if there was nothing to compact. */
  private boolean compact() throws Exception {
    return compact(log.logEndOffset());
  }

  private boolean compact(long highWatermark) throws Exception {
    return compact(highWatermark, BOUNDS);
  }

  private boolean compact(long highWatermark, CleanerBounds bounds) throws Exception {
    log.rolls().roll();
    log.syncs().flushAndWait();
    if (!Passes.decide(log, highWatermark)) {
      return false;
    }
    Passes.run(log, bounds);
    firstDirty = log.compaction().cleanEndOffset();
    return true;
  }

  /** Compacts with an offset map that holds two keys. */
  private void compactTightly() throws Exception {
    assertThat(compact(log.logEndOffset(), new CleanerBounds(24 * 3, 0.9, 1 << 12))).isTrue();
  }

  /** Returns "offset key=value" for each record, and "offset marker" for each marker. */
  private List<String> records() throws Exception {
    List<String> found = new ArrayList<>();
    for (StoredBatch stored : StoredBatch.read(log, log.logStartOffset(), 1 << 20)) {
      ByteBuffer bytes = ByteBuffer.allocate(stored.bytes().remaining());
      bytes.put(stored.bytes().duplicate()).flip();
      for (Record record : MemoryRecords.readableRecords(bytes).records()) {
        found.add(
            record.offset()
                + (stored.control()
                    ? " marker"
                    : " " + text(record.key()) + "=" + text(record.value())));
      }
    }
    return found;
  }

  private static @Nullable String text(@Nullable ByteBuffer bytes) {
    return bytes == null ? null : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }

  @Test
  void theLatestRecordOfEachKeyKeepsItsOffset() throws Exception {
    append("a", "1", "b", "1");
    append("a", "2");
    append("c", "1", "a", "3");
    assertThat(compact()).isTrue();
    assertThat(records()).containsExactly("1 b=1", "3 c=1", "4 a=3");
    append("b", "2");
    assertThat(compact()).isTrue();
    assertThat(records()).containsExactly("3 c=1", "4 a=3", "5 b=2");
    assertThat(log.logEndOffset()).isEqualTo(6);
    assertThat(compact()).isFalse();
  }

  @Test
  void nothingIsLostAfterABatchThatIsLargerThanTheIoBuffer() throws Exception {
    append("large", "x".repeat(3 * BOUNDS.ioBufferBytes()));
    append("large", "small");
    for (int i = 0; i < 500; i++) {
      append("key" + i, "value");
    }
    List<String> before = records();

    compact();

    assertThat(records()).hasSize(501).isEqualTo(before.subList(1, before.size()));
  }

  @Test
  void aSegmentDoesNotGrowBeyondItsLargestSize() {
    Segment full = new Segment(log.dir(), 7, Integer.MAX_VALUE - 99, 0);

    assertThatThrownBy(() -> full.write(ByteBuffer.allocate(100)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("would exceed 2 GiB");
  }

  /** The delete horizon becomes the base timestamp, which lengthens each timestamp delta. */
  @Test
  void nothingIsLostWhenBatchesGrowByTheirDeleteHorizon() throws Exception {
    for (int i = 0; i < 500; i++) {
      append("deleted" + i, null, "a" + i, "1", "b" + i, "1");
    }
    List<String> before = records();

    compact();

    assertThat(records()).hasSize(1_500).isEqualTo(before);
  }

  @Test
  void theLongestDeleteRetentionKeepsTombstones() throws Exception {
    log.updateConfig(fixture.settings.withDeleteRetentionMs(Long.MAX_VALUE));
    append("a", null, "x", "1");
    compact();
    append("y", "1");
    compact();

    assertThat(records()).containsExactly("0 a=null", "1 x=1", "2 y=1");
  }

  @Test
  void aProducerCannotSetTheDeleteHorizon() throws Exception {
    ByteBuffer batch = Batches.keyed(-1, 0, 0, false, fixture.clock.wallMs(), "a", null, "x", "1");
    batch.putShort(BatchHeader.CRC_COVERS_FROM, (short) 0x40);
    new BatchHeader().wrap(batch, 0).setMaxTimestamp(false, 0); // updates the CRC
    log.append(batch, 1, AppendOrigin.CLIENT);

    compact();

    assertThat(records()).containsExactly("0 a=null", "1 x=1");
  }

  @Test
  void aTombstoneIsRemovedDeleteRetentionMsAfterItsFirstCompaction() throws Exception {
    append("a", "1");
    fixture.clock.advanceMs(10 * DELETE_RETENTION_MS);
    append("a", null, "x", "1");
    compact();
    assertThat(records()).containsExactly("1 a=null", "2 x=1");
    fixture.clock.advanceMs(DELETE_RETENTION_MS - 1);
    append("y", "1");
    compact();
    assertThat(records()).contains("1 a=null");
    fixture.clock.advanceMs(1);
    append("z", "1");
    compact();
    assertThat(records()).containsExactly("2 x=1", "3 y=1", "4 z=1");
  }

  @Test
  void compactionStopsAtAnOpenTransactionAndItsRecordsReplaceNothing() throws Exception {
    append("a", "1");
    inTransaction(7, 0, "a", "2");
    append("b", "1", "b", "2");
    assertThat(compact()).isFalse(); // the only segment holds the transaction
    end(7, true);
    compact();
    assertThat(records()).containsExactly("1 a=2", "3 b=2", "4 marker");
  }

  @Test
  void compactionStopsAtTheHighWatermarkAndLaterRecordsReplaceNothing() throws Exception {
    // KAFKA-13194
    append("a", "1", "b", "1");
    log.rolls().roll();
    append("a", "2");
    log.rolls().roll();
    append("b", "2");
    log.rolls().roll();
    log.syncs().flushAndWait();
    assertThat(log.compaction().dirtySection(0)).isNull();
    assertThat(log.compaction().dirtySection(1)).isNull(); // within a segment
    assertThat(log.compaction().dirtySection(2).endOffsetExclusive()).isEqualTo(2);
    assertThat(log.compaction().dirtySection(3).endOffsetExclusive()).isEqualTo(3);
    compact(3);
    assertThat(records()).containsExactly("1 b=1", "2 a=2", "3 b=2");
    compact(4);
    assertThat(records()).containsExactly("2 a=2", "3 b=2");
  }

  @Test
  void anAbortedRecordNeverReplacesACommittedOneAndIsRemovedWithItsMarker() throws Exception {
    append("a", "1");
    inTransaction(7, 0, "a", "aborted");
    end(7, false);
    append("b", "1");
    compact();
    assertThat(records()).containsExactly("0 a=1", "2 marker", "3 b=1");
    assertThat(log.abortedTransactions(0, 4)).hasSize(1);
    inTransaction(7, 1, "c", "1");
    end(7, true);
    append("d", "1");
    compact();
    assertThat(records()).contains("0 a=1", "2 marker");
    append("e", "1");
    compact(); // no batch of the transaction is left, so the marker's retention starts
    fixture.clock.advanceMs(DELETE_RETENTION_MS);
    append("f", "1");
    compact();
    assertThat(records()).contains("0 a=1").doesNotContain("2 marker");
    assertThat(log.abortedTransactions(0, log.logEndOffset())).isEmpty();
    assertThat(log.lastStableOffset(log.logEndOffset())).isEqualTo(log.logEndOffset());
  }

  /** If the marker were truncated, this replica would differ from the others. */
  @Test
  void abortedRecordsStayUntilTheirMarkerIsCommittedEvenAfterARestart() throws Exception {
    inTransaction(7, 0, "a", "aborted");
    append("b", "1");
    log.rolls().roll();
    end(7, false);
    log.syncs().flushAndWait();
    LogSummary summary = log.files().summary();
    fixture.disk.processKill();
    log =
        PartitionLog.resume(
            LogFixture.ID, fixture.dir(), fixture.settings, summary, false, fixture.clock);

    assertThat(compact(2)).isFalse();
    assertThat(compact(3)).isTrue();
    assertThat(records()).containsExactly("1 b=1", "2 marker");
  }

  @Test
  void theLastBatchOfAProducerStaysForItsSequence() throws Exception {
    log.append(
        Batches.keyed(5, 0, 0, false, fixture.clock.wallMs(), "a", "1", "b", "1"),
        1,
        AppendOrigin.CLIENT);
    append("a", "2", "b", "2");
    append("z", "1");
    compact();
    assertThat(records()).containsExactly("2 a=2", "3 b=2", "4 z=1");
    log.close(false);
    for (String name : fixture.dir().list()) {
      if (name.endsWith(".snapshot")) {
        fixture.dir().delete(name);
      }
    }
    log = fixture.openAfterKill(0);
    assertThat(log.producers().entry(5).lastSequence()).isEqualTo(1);
    log.append(
        Batches.keyed(5, 0, 2, false, fixture.clock.wallMs(), "a", "3"), 1, AppendOrigin.CLIENT);
  }

  @Test
  void aLogStartInTheActiveSegmentOrBeyondTheDirtySectionDoesNotBlockCompaction() throws Exception {
    append("a", "1");
    log.rolls().roll();
    append("a", "2");
    append("a", "3");
    log.retention().advanceLogStartOffset(2, 3);
    assertThat(log.compaction().dirtySection(3)).isNull();
    append("a", "4", "b", "1");
    assertThat(compact()).isTrue();
    assertThat(records()).contains("3 a=4", "4 b=1").doesNotContain("2 a=3");
  }

  @Test
  void segmentsWithDistantOffsetsAreNotMerged() throws Exception {
    log.appendReplicated(fixture.replicated(0, 1, "a"));
    log.rolls().roll();
    long far = 3L << 31;
    log.appendReplicated(fixture.replicated(far, 1, "b"));
    compact();
    assertThat(LogFixture.bases(log)).containsExactly(0L, far);
    assertThat(log.files().segmentCount()).isEqualTo(3);
  }

  @Test
  void smallSegmentsAreMergedUpToTheSegmentSize() throws Exception {
    fixture.settings = fixture.settings.withSegmentBytes(600);
    log.updateConfig(fixture.settings);
    for (int i = 0; i < 60; i++) {
      append("k" + i % 3, "v" + i);
    }
    assertThat(log.files().segmentCount()).isGreaterThan(6);
    compact();
    assertThat(records()).hasSize(3).contains("59 k2=v59");
    append("q", "1");
    compact();
    assertThat(log.files().segmentCount()).isLessThan(5);
  }

  @Test
  void keysThatDoNotFitIntoMemoryAreCompactedInSeveralPasses() throws Exception {
    for (int i = 0; i < 200; i++) {
      append("k" + i % 50, "v" + i);
    }
    log.rolls().roll();
    log.syncs().flushAndWait();
    CleanerBounds tight = new CleanerBounds(24 * 20, 0.9, 256);
    int passes = 0;
    while (compact(log.logEndOffset(), tight)) {
      assertThat(++passes).isLessThan(100);
    }
    assertThat(passes).isGreaterThan(5);
    assertThat(records()).hasSize(50).contains("199 k49=v199", "150 k0=v150");
  }

  @Test
  void theRetentionOfATombstoneStartsOnlyWhenAPassReachesIt() throws Exception {
    append("a", "1");
    append("b", "1");
    append("c", "1");
    append("d", "1");
    append("e", "1");
    append("a", null);
    compactTightly();
    assertThat(firstDirty).isEqualTo(2);
    fixture.clock.advanceMs(2 * DELETE_RETENTION_MS);
    compactTightly();
    assertThat(firstDirty).isEqualTo(4);
    assertThat(records()).contains("0 a=1", "5 a=null");
    compactTightly();
    assertThat(firstDirty).isEqualTo(6);
    assertThat(records()).containsExactly("1 b=1", "2 c=1", "3 d=1", "4 e=1", "5 a=null");
    fixture.clock.advanceMs(DELETE_RETENTION_MS);
    append("f", "1");
    compactTightly();
    assertThat(records()).containsExactly("1 b=1", "2 c=1", "3 d=1", "4 e=1", "6 f=1");
  }

  @Test
  void abortedRecordsStayHiddenWhereNoPassHasReachedTheirMarkersYet() throws Exception {
    inTransaction(7, 0, "t", "1"); // 0
    inTransaction(8, 0, "u", "1"); // 1
    append("b", "1", "c", "1"); // 2, 3
    append("d", "1"); // 4
    end(8, false); // 5
    inTransaction(7, 1, "v", "1"); // 6
    end(7, false); // 7
    List<AbortedTxn> before = log.abortedTransactions(0, log.logEndOffset());
    assertThat(before).extracting(AbortedTxn::lastOffset).containsExactly(7L, 5L);
    compactTightly();
    assertThat(firstDirty).isEqualTo(4);
    assertThat(log.abortedTransactions(0, log.logEndOffset())).isEqualTo(before);
    compactTightly();
    assertThat(records()).containsExactly("2 b=1", "3 c=1", "4 d=1", "5 marker", "7 marker");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void recordsThatReplaceCompactedOnesAreDirty(boolean isKilled) throws Exception {
    append("a", "1", "b", "1");
    append("c", "1");
    append("e", "1");
    compact();
    log.manifest().commit();
    log.truncation().truncateTo(2);
    log.append(
        Batches.keyed(-1, 0, 0, false, 0, "d", "1", "d", "2", "a", null), 2, AppendOrigin.CLIENT);
    if (isKilled) {
      log = fixture.openAfterKill(0);
    }
    compact();
    assertThat(records()).containsExactly("1 b=1", "3 d=2", "4 a=null");
  }

  @Test
  void compactionLagsAndDirtyRatioAreHonored() throws Exception {
    fixture.settings = fixture.settings.withMinCompactionLagMs(1000).withMaxCompactionLagMs(5000);
    log.updateConfig(fixture.settings);
    append("a", "1");
    log.rolls().roll();
    log.syncs().flushAndWait();
    assertThat(log.compaction().dirtySection(1)).isNull();
    fixture.clock.advanceMs(1000);
    assertThat(log.compaction().dirtySection(1)).isNotNull();
    assertThat(log.compaction().dirtySection(1).overdue()).isFalse();
    assertThat(log.compaction().dirtySection(1).cleanableRatio()).isEqualTo(1.0);
    fixture.clock.advanceMs(4001);
    assertThat(log.compaction().dirtySection(1).overdue()).isTrue();
  }

  @Test
  void aPassDropsDeletedBatchesAndKeepsTheOutcomesOfTransactionsAcrossTheLogStart()
      throws Exception {
    inTransaction(1, 0, "a", "deleted");
    end(1, false);
    inTransaction(2, 0, "b", "deleted");
    inTransaction(2, 1, "b", "aborted");
    inTransaction(1, 1, "b", "committed");
    end(1, true);
    inTransaction(2, 2, "b", "aborted");
    end(2, false);
    log.retention().advanceLogStartOffset(3, log.logEndOffset());

    assertThat(compact()).isTrue();
    log.close(false);
    log = fixture.open();

    assertThat(log.logStartOffset()).isEqualTo(3);
    assertThat(records()).containsExactly("4 b=committed", "5 marker", "7 marker");
    assertThat(fixture.dir().readAll(FileNames.of(0, FileNames.LOG)))
        .asString(StandardCharsets.ISO_8859_1)
        .doesNotContain("deleted");
  }

  @Test
  void aSegmentDeletedDuringCompactionIsNotRestored() throws Exception {
    append("a", "1");
    log.rolls().roll();
    append("b", "1");
    log.rolls().roll();
    log.syncs().flushAndWait();
    Cleaner cleaner = Passes.start(log);
    log.retention().advanceLogStartOffset(1, 2);
    assertThat(cleaner.step(1 << 20)).isEqualTo(Cleaner.Progress.SCANNED);
    Cleaner.Progress now = cleaner.step(1 << 20);
    while (now == Cleaner.Progress.MORE) {
      now = cleaner.step(1 << 20);
    }
    assertThat(log.retention().deleteOldSegments(2)).isEqualTo(1);
    assertThat(Passes.swapIn(log, cleaner)).isFalse();
    cleaner.abandon();
    assertThat(fixture.dir().list()).noneMatch(name -> name.endsWith(".cleaned"));
    assertThat(records()).containsExactly("1 b=1");
  }

  @Test
  void aDamagedBatchStopsTheCompactionAndChangesNothing() throws Exception {
    append("a", "1");
    append("a", "2");
    log.rolls().roll();
    log.syncs().flushAndWait();
    for (int position = 0; position < 140; position++) {
      boolean leaderEpoch = position % 70 >= 12 && position % 70 < 16; // no CRC covers it
      fixture.disk.rot(LogFixture.ID.dirName() + "/00000000000000000000.log", position);
      Cleaner cleaner = Passes.start(log);
      if (!leaderEpoch) {
        assertThatThrownBy(() -> cleaner.step(1 << 20))
            .as("byte %s", position)
            .isInstanceOf(CorruptLogException.class)
            .hasMessageContaining("is damaged at position " + position / 70 * 70);
      }
      cleaner.abandon();
      fixture.disk.rot(LogFixture.ID.dirName() + "/00000000000000000000.log", position);
    }
    assertThat(log.failure()).isNull();
    append("a", "3");
  }

  /**
   * Without a checkpoint, recovery reads all segments, and compaction has left gaps between them.
   */
  @Test
  void aCompactedLogRecoversCompletelyWithoutARecoveryPoint() throws Exception {
    fixture.settings = fixture.settings.withSegmentBytes(600);
    log.updateConfig(fixture.settings);
    String large = "x".repeat(400);
    append("a", large);
    append("b", "1");
    append("c", large);
    append("b", "2");
    append("d", large);
    append("b", "3");
    compact();
    List<String> before = records();
    assertThat(before).hasSize(4);
    log.close(false);
    log = fixture.openAfterKill(0);
    assertThat(records()).isEqualTo(before);
  }

  @Test
  void epochMarkersSurviveCompactionAndTheDeleteHorizon() throws Exception {
    for (int round = 0; round < 3; round++) {
      log.append(EpochMarker.of(1, 1), 1, AppendOrigin.COORDINATOR);
      append("k", "old");
      append("k", "new".repeat(100 << round));
      log.rolls().roll();
      assertThat(compact()).isTrue();
      fixture.clock.advanceMs(2 * DELETE_RETENTION_MS);
    }
    assertThat(LogFixture.bases(log)).containsExactly(0L, 3L, 6L, 8L);
  }

  @Test
  void aSegmentThatWasTruncatedAndGrewAgainIsNotReplacedByItsOldRecords() throws Exception {
    append("a", "1");
    append("b", "1");
    log.rolls().roll();
    log.syncs().flushAndWait();
    Cleaner cleaner = Passes.start(log);
    while (cleaner.step(1 << 20) != Cleaner.Progress.SEGMENT_READY) {
      assertThat(log.compaction().passes().hasSourcesOf(cleaner)).isTrue();
    }
    log.truncation().truncateTo(1);
    append("b", "2");
    log.rolls().roll();
    log.syncs().flushAndWait();
    assertThat(Passes.swapIn(log, cleaner)).isFalse();
    assertThat(records()).containsExactly("0 a=1", "1 b=2");
  }

  @Test
  void aCompactedSegmentThatWasNeverReadCanBeEmptied() throws Exception {
    append("a", "1");
    append("a", "2");
    compact();
    log.truncation().truncateFullyAndStartAt(0);
    append("b", "1");
    assertThat(records()).containsExactly("0 b=1");
  }

  /** Otherwise the old records return below the cleaner's offset, and outlive their tombstones. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void aFinishedPassSurvivesAPowerLoss(long seed) throws Exception {
    append("a", "1");
    append("a", "2");
    compact();
    fixture.disk.powerLoss(seed);
    log = fixture.open();
    assertThat(records()).containsExactly("1 a=2");
  }

  /** Such a snapshot may list a transaction as open whose marker a later pass removes. */
  @Test
  void noOldProducerSnapshotOutlivesAnInterruptedReplacement() throws Exception {
    String value = "x".repeat(600);
    boolean isInterrupted = true;
    for (int change = 0; isInterrupted; change++) {
      assertThat(change).isLessThan(200);
      LogFixture other = new LogFixture();
      other.settings = other.settings.withCompact(true).withSegmentBytes(1024);
      PartitionLog before = other.open();
      before.append(Batches.keyed(7, 0, 0, true, 0, "a", value), 1, AppendOrigin.COORDINATOR);
      before.rolls().roll();
      before.append(Batches.marker(7, 0, true, 0, 0), 1, AppendOrigin.COORDINATOR);
      before.append(Batches.keyed(-1, 0, 0, false, 0, "b", "old"), 1, AppendOrigin.CLIENT);
      before.append(Batches.keyed(-1, 0, 0, false, 0, "b", value), 1, AppendOrigin.CLIENT);
      before.rolls().roll();
      before.syncs().flushAndWait();
      other.disk.faults().failAt(other.disk.faults().changes() + change);
      isInterrupted = catchThrowable(() -> other.compact(before)) != null;
      other.disk.faults().failAt(-1);

      if (!LogFixture.bases(other.openAfterKill(4)).contains(2L)) {
        assertThat(other.dir().list())
            .as("after a failure at change %d", change)
            .doesNotContain(ProducerSnapshots.name(1));
      }
    }
  }

  /** A copy may get this header from one leader, after another has removed it with its marker. */
  @Test
  void theEmptyHeaderOfACompactedTransactionDoesNotOpenIt() throws Exception {
    inTransaction(7, 0, "a", "aborted");
    end(7, false);
    compact();
    PartitionLog copy = new LogFixture().open();

    copy.appendReplicated(log.read(0, 1, true, 1).copyAndRelease(1 << 10));

    assertThat(copy.lastStableOffset(1)).isOne();
  }
}

package dev.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ManifestFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogTruncationTest {
  private final LogFixture fixture = new LogFixture();

  @Test
  void truncationKeepsEarlierSegmentsAndAppendsContinueInThem() throws Exception {
    fixture.settings = fixture.settings.withSegmentBytes(250);
    PartitionLog log = fixture.open();
    for (int i = 0; i < 20; i++) {
      fixture.append(log, 1, "v" + i, "w" + i);
    }
    int before = log.files().segmentCount();
    log.truncation().truncateTo(21);
    assertThat(log.logEndOffset()).isEqualTo(20);
    assertThat(log.files().segmentCount()).isBetween(2, before - 1);
    assertThat(fixture.append(log, 2, "x").baseOffset()).isEqualTo(20);
    assertThat(LogFixture.bases(log)).hasSize(11).endsWith(18L, 20L);
    assertThat(log.epochs().epochForOffset(20)).isEqualTo(2);
  }

  @Test
  void fullTruncationToTheLogStartLeavesAnEmptyLogThatAcceptsAppends() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    log.truncation().truncateFullyAndStartAt(0);
    assertThat(log.logEndOffset()).isZero();
    assertThat(log.logStartOffset()).isZero();
    assertThat(fixture.dir().exists(FileNames.of(0, FileNames.LOG))).isTrue();
    assertThat(fixture.append(log, 2, "b").baseOffset()).isZero();
    assertThat(LogFixture.bases(fixture.openAfterKill(0))).containsExactly(0L);
  }

  @Test
  void fullTruncationMayStartAnywhere() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    log.truncation().truncateFullyAndStartAt(100);
    assertThat(log.logStartOffset()).isEqualTo(100);
    assertThat(log.epochs().latestEpoch()).isEqualTo(-1);
    assertThat(fixture.append(log, 2, "b").baseOffset()).isEqualTo(100);
    assertThat(fixture.openAfterKill(0).logStartOffset()).isEqualTo(100);
  }

  @Test
  void appendWorksAfterTruncationToAnEmptySegment() throws Exception {
    // KAFKA-6492
    fixture.settings =
        fixture.settings.withIndexIntervalBytes(0).withIndexBytes(64).withSegmentBytes(1 << 20);
    PartitionLog log = fixture.open();
    while (log.files().segmentCount() < 2) {
      fixture.append(log, 1, "a");
    }
    long base = log.logEndOffset() - 1;
    for (int i = 0; i < 4; i++) {
      fixture.append(log, 1, "b");
    }
    log.truncation().truncateTo(base);
    assertThat(fixture.append(log, 2, "c").baseOffset()).isEqualTo(base);
    assertThat(log.files().segmentCount()).isEqualTo(2);
  }

  @Test
  void appendsContinueInAnEarlierSegmentThatWasTruncatedToItsStart() throws Exception {
    // KAFKA-6492
    fixture.settings = fixture.settings.withIndexIntervalBytes(0).withIndexBytes(64);
    PartitionLog log = fixture.open();
    List<Long> rolledAt = new ArrayList<>();
    while (rolledAt.size() < 3) {
      int before = log.files().segmentCount();
      long base = fixture.append(log, 1, "a").baseOffset();
      if (log.files().segmentCount() > before) {
        rolledAt.add(base);
      }
    }
    long cut = rolledAt.get(0);
    log.truncation().truncateTo(cut);
    assertThat(log.files().segmentCount()).isEqualTo(2);
    for (long offset = cut; offset < rolledAt.get(1); offset++) {
      assertThat(fixture.append(log, 2, "b").baseOffset()).isEqualTo(offset);
      assertThat(log.files().segmentCount())
          .as("at offset %d its index has room", offset)
          .isEqualTo(2);
    }
    assertThat(fixture.append(log, 2, "c").baseOffset()).isEqualTo(rolledAt.get(1));
    assertThat(log.files().segmentCount()).isEqualTo(3);
    List<Long> all = LongStream.rangeClosed(0, rolledAt.get(1)).boxed().toList();
    assertThat(LogFixture.bases(log)).isEqualTo(all);
    PartitionLog again = fixture.openAfterKill(0);
    assertThat(LogFixture.bases(again)).isEqualTo(all);
    assertThat(again.epochs().epochStarts())
        .containsExactly(new EpochStart(1, 0), new EpochStart(2, cut));
  }

  @Test
  void anEmptyFollowerAcceptsTheBatchThatContainsTheLogStart() throws Exception {
    // KAFKA-6975
    PartitionLog log = fixture.open();
    log.truncation().truncateFullyAndStartAt(7);
    log.appendReplicated(fixture.replicated(5, 1, "a", "b", "c", "d", "e"));
    assertThat(log.logStartOffset()).isEqualTo(7);
    assertThat(log.logEndOffset()).isEqualTo(10);
    assertThat(LogFixture.bases(log)).containsExactly(5L);
  }

  @Test
  void anEmptyFollowerKeepsItsEndWhenALaterBatchIsDamaged() throws Exception {
    PartitionLog log = fixture.open();
    log.truncation().truncateFullyAndStartAt(7);
    ByteBuffer records =
        withDamagedLast(fixture.replicated(5, 1, "a", "b", "c"), fixture.replicated(8, 1, "d"));

    assertThatThrownBy(() -> log.appendReplicated(records))
        .isInstanceOf(AppendRejectedException.class);

    assertThat(log.logEndOffset()).isEqualTo(7);
  }

  @Test
  void aRejectedAppendOfSeveralSegmentsWritesNone() throws Exception {
    PartitionLog log = fixture.open();
    ByteBuffer records =
        withDamagedLast(
            fixture.replicated(0, 1, "a"),
            fixture.replicated(1L << 32, 1, "too far for the first segment"),
            fixture.replicated(1L << 33, 1, "c"));

    assertThatThrownBy(() -> log.appendReplicated(records))
        .isInstanceOf(AppendRejectedException.class);

    assertThat(log.logEndOffset()).isZero();
  }

  private static ByteBuffer withDamagedLast(ByteBuffer... batches) {
    ByteBuffer all = ByteBuffer.allocate(1024);
    List.of(batches).forEach(all::put);
    int last = all.flip().limit() - 1;
    return all.put(last, (byte) ~all.get(last));
  }

  @Test
  void aFollowerRejectsABatchBelowItsLogEnd() throws Exception {
    PartitionLog log = fixture.open();
    log.appendReplicated(fixture.replicated(0, 1, "a", "b"));
    assertThatThrownBy(() -> log.appendReplicated(fixture.replicated(1, 1, "b", "c")))
        .isInstanceOf(AppendRejectedException.class)
        .hasMessageContaining("next offset is 2");
    assertThat(log.logEndOffset()).isEqualTo(2);
  }

  @Test
  void aFollowerKeepsTheGapsThatTheLeaderHas() throws Exception {
    PartitionLog log = fixture.open();
    log.appendReplicated(fixture.replicated(0, 1, "a"));
    log.appendReplicated(fixture.replicated(10, 1, "b"));
    assertThat(LogFixture.bases(log)).containsExactly(0L, 10L);
    LogRead read = log.read(4, 1000, true, 11);
    assertThat(read.nextOffset()).isEqualTo(11);
    log.truncation().truncateTo(5);
    assertThat(log.logEndOffset()).isEqualTo(1);
  }

  @Test
  void anIncompleteReplicatedBatchIsSkipped() throws Exception {
    PartitionLog log = fixture.open();
    ByteBuffer whole = fixture.replicated(0, 1, "a");
    ByteBuffer part = fixture.replicated(1, 1, "b");
    ByteBuffer both = ByteBuffer.allocate(1000).put(whole).put(part.limit(70)).flip();
    AppendResult result = log.appendReplicated(both);
    assertThat(result.lastOffset()).isZero();
    assertThat(log.appendReplicated(part.position(0)).baseOffset()).isEqualTo(-1);
  }

  @Test
  void truncatingTheFirstOpenTransactionReleasesTheLastStableOffset() throws Exception {
    // KAFKA-12153
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    log.append(
        Batches.transactional(9, 0, 0, fixture.clock.wallMs(), "t"), 1, AppendOrigin.COORDINATOR);
    fixture.append(log, 1, "b");
    assertThat(log.lastStableOffset(3)).isEqualTo(1);
    log.truncation().truncateTo(1);
    assertThat(log.lastStableOffset(1)).isEqualTo(1);
    fixture.append(log, 2, "c");
    assertThat(log.lastStableOffset(2)).isEqualTo(2);
  }

  @Test
  void afterAFailedTruncationTheLogRejectsAppends() throws Exception {
    PartitionLog log = fixture.open();
    fixture.append(log, 1, "a");
    fixture.append(log, 1, "b");
    fixture.disk.faults().failNext(dev.tidemark.virtual.DiskFaults.Change.SYNC, 0);
    assertThatThrownBy(() -> log.truncation().truncateTo(1)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> fixture.append(log, 1, "c"))
        .isInstanceOf(AppendRejectedException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void truncatingTheMarkerOfAnExpiredProducerReopensItsTransaction(boolean inBackground)
      throws Exception {
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(Batches.transactional(9, 0, 0, nowMs, "bad"), 1, AppendOrigin.COORDINATOR);
    log.append(Batches.marker(9, 0, false, 0, nowMs), 1, AppendOrigin.COORDINATOR);
    fixture.clock.advanceMs(fixture.settings.producerIdExpirationMs());
    assertThat(log.expireProducers()).isOne();

    PreparedTruncation prepared = inBackground ? new PreparedTruncation(log, 1) : null;
    if (prepared != null) {
      prepared.run();
    }
    log.truncation().truncateToAsync(1, prepared).runAndComplete();

    assertThat(log.lastStableOffset(1)).isZero();
    log.append(Batches.marker(9, 0, false, 1, nowMs), 2, AppendOrigin.COORDINATOR);
    assertThat(log.abortedTransactions(0, 2)).containsExactly(new AbortedTxn(9, 0, 1, 2));
  }

  @Test
  void aTruncationInOrAfterAGapEndsTheLogWhereARestartFindsItsEnd() throws Exception {
    for (long offset : List.of(5L, 10L, 11L)) {
      LogFixture files = new LogFixture();
      PartitionLog log = files.open();
      log.appendReplicated(files.replicated(0, 1, "a"));
      log.appendReplicated(files.replicated(10, 1, "b", "c"));
      long announced = log.truncation().lowestEndDuringTruncation(offset);

      log.truncation().truncateTo(offset);

      long restarted = files.openAfterKill(log.syncs().recoveryPoint()).logEndOffset();
      assertThat(List.of(announced, log.logEndOffset(), restarted)).containsOnly(1L);
    }
  }

  @Test
  void aTruncationAtOrAboveTheLogStartKeepsIt() throws Exception {
    for (long start : List.of(5L, 11L)) {
      LogFixture files = new LogFixture();
      PartitionLog log = files.open();
      log.appendReplicated(files.replicated(0, 1, "a"));
      log.appendReplicated(files.replicated(10, 1, "b", "c"));
      log.retention().advanceLogStartOffset(start, 12);
      assertThat(log.truncation().lowestEndDuringTruncation(11)).isZero();

      log.truncation().truncateTo(11);

      assertThat(List.of(log.logStartOffset(), log.logEndOffset())).containsOnly(start);
      log.appendReplicated(files.replicated(10, 1, "b", "c"));
      assertThat(log.logStartOffset()).isEqualTo(start);
    }
  }

  @Test
  void aTruncationBelowTheLogStartLowersItOnlyToThatOffset() throws Exception {
    PartitionLog log = fixture.open();
    log.appendReplicated(fixture.replicated(0, 1, "a"));
    log.appendReplicated(fixture.replicated(10, 1, "b", "c"));
    log.retention().advanceLogStartOffset(12, 12);

    log.truncation().truncateTo(10);

    assertThat(List.of(log.logStartOffset(), log.logEndOffset())).containsOnly(10L);
  }

  @ParameterizedTest
  @CsvSource({"false,true", "true,true", "false,false", "true,false"})
  void anInterruptedTruncationOfACompactedLogIsNotTakenForDamage(
      boolean isFull, boolean isStillCompact) throws Exception {
    boolean isDone = false;
    for (int changes = 0; !isDone; changes++) {
      LogFixture files = new LogFixture();
      files.settings = files.settings.withCompact(true).withSegmentBytes(250);
      PartitionLog written = files.open();
      for (String key : List.of("a", "b", "c", "d", "e", "e", "f", "g", "h")) {
        var record = new SimpleRecord(files.clock.wallMs(), key.getBytes(UTF_8), new byte[1]);
        ByteBuffer batch = MemoryRecords.withRecords(Compression.NONE, record).buffer();
        written.append(Batches.direct(batch), 1, AppendOrigin.CLIENT);
      }
      files.compact(written);
      files.settings = files.settings.withCompact(isStillCompact).withDelete(!isStillCompact);
      PartitionLog log = files.openAfterCleanShutdown(written);
      log.syncs().flushAndWait();
      assertThat(LogFixture.bases(log)).containsExactly(0L, 1L, 2L, 3L, 5L, 6L, 7L, 8L);
      files.disk.faults().failAt(files.disk.faults().changes() + changes);

      ThrowingCallable truncation =
          isFull
              ? () -> log.truncation().truncateFullyAndStartAt(20)
              : () -> log.truncation().truncateTo(1);
      isDone = catchThrowable(truncation) == null && changes > 1;

      files.disk.faults().failAt(-1);
      files.disk.processKill();
      files.open(new LogOpenOptions(false, 0, 0).withMarking(true));
      assertThat(ManifestFile.read(files.dir()).expectedEndOffset())
          .as("after %d changes", changes)
          .isZero();
    }
  }

  @Test
  void aRollAfterATruncationIntoAGapIsNotTakenForAShortenedSegment() throws Exception {
    PartitionLog log = fixture.open();
    log.appendReplicated(fixture.replicated(0, 1, "a"));
    log.appendReplicated(fixture.replicated(10, 1, "b"));
    log.truncation().truncateTo(5);
    log = LogFixture.resumeWithEndOffset(log, 5);
    log.rolls().roll();
    log.appendReplicated(fixture.replicated(5, 2, "c"));

    assertThat(LogFixture.bases(fixture.openAfterCleanShutdown(log))).containsExactly(0L, 5L);
  }

  @Test
  void anEmptyLogKeepsItsRecordedStartWhenItTakesABatchThatBeginsBelow() throws Exception {
    LogFixture files = new LogFixture();
    PartitionLog copy = files.open();
    copy.manifest().apply(new LogEdit.SetStart(1));
    copy.truncation().truncateFullyAndStartAt(1);

    copy.appendReplicated(files.replicated(0, 1, "deleted", "kept"));
    copy.appendReplicated(files.replicated(2, 1, "next"));

    assertThat(copy.logStartOffset()).isOne();
    assertThat(copy.manifest().current().logStartOffset()).isOne();
  }

  @Test
  void aRecordedStartDoesNotHideTheRecordsThatFollowATruncationBelowIt() throws Exception {
    LogFixture files = new LogFixture();
    PartitionLog copy = files.open();
    files.append(copy, 1, "a", "b");
    copy.retention().advanceLogStartOffset(1, 2);
    copy.manifest().apply(new LogEdit.SetStart(1));
    copy.manifest().commit();

    copy.truncation().truncateTo(0);
    files.append(copy, 2, "c", "d");

    assertThat(files.openAfterKill(0).logStartOffset()).isZero();
  }
}

package dev.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.SegmentRange;
import dev.tidemark.log.check.SegmentReplacement;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

/** Two logs have one history, but roll, compact and purge on their own. One loses a segment. */
class SegmentReplacementTest {
  private LogFixture own;
  private PartitionLog source;
  private Map<String, String> expected;

  private void loseSegment(long seed) throws Exception {
    Random random = new Random(seed);
    List<LogFixture> fixtures = List.of(new LogFixture(), new LogFixture());
    List<PartitionLog> logs = new ArrayList<>();
    for (LogFixture fixture : fixtures) {
      fixture.settings =
          fixture.settings.withCompact(true).withSegmentBytes(300 + random.nextInt(400));
      logs.add(fixture.open());
    }
    int[] lastPass = {random.nextInt(90), random.nextInt(90)};
    long producer = -1;
    int sequence = 0;
    for (int i = 0; i < 60; i++) {
      boolean ends = producer >= 0 && (i == 59 || random.nextInt(3) == 0);
      if (producer < 0 && i < 59 && random.nextInt(4) == 0) {
        producer = i;
        sequence = 0;
      }
      String key = "k" + random.nextInt(12);
      String value = random.nextInt(4) == 0 ? null : "v" + i;
      ByteBuffer batch =
          ends
              ? Batches.marker(producer, 0, random.nextBoolean(), 0, 1)
              : producer < 0
                  ? Batches.keyed(-1, -1, -1, false, 1, key, value)
                  : Batches.keyed(producer, 0, sequence++, true, 1, key, value);
      producer = ends ? -1 : producer;
      for (int side = 0; side < 2; side++) {
        PartitionLog log = logs.get(side);
        log.append(batch.duplicate(), 1, AppendOrigin.COORDINATOR);
        if (i < lastPass[side] && random.nextInt(8) == 0) {
          clean(fixtures.get(side), log);
        }
      }
    }
    own = fixtures.get(0);
    source = logs.get(1);
    expected = live(source);
    logs.get(0).rolls().roll();
    logs.get(0).close(true);
    own.open(options()).close(true); // marks the first segment
    List<Long> segments = List.copyOf(SegmentRange.baseOffsetsIn(own.dir().list()));
    own.dir()
        .delete(FileNames.of(segments.get(random.nextInt(segments.size() - 1)), FileNames.LOG));
    own.disk.writeBack();
  }

  private static void clean(LogFixture fixture, PartitionLog log) throws IOException {
    fixture.clock.advanceMs(fixture.settings.deleteRetentionMs() + 1);
    log.expireProducers();
    log.syncs().flushAndWait();
    if (Passes.decide(log, log.logEndOffset())) {
      Passes.run(log, Passes.BOUNDS);
    }
  }

  private LogOpenOptions options() {
    return new LogOpenOptions(false, source.logEndOffset(), 0);
  }

  /** What a read_committed consumer ends up with. */
  private static Map<String, String> live(PartitionLog log) throws IOException {
    assertThat(log.lastStableOffset(log.logEndOffset())).isEqualTo(log.logEndOffset());
    List<AbortedTxn> aborted = log.abortedTransactions(0, log.logEndOffset());
    Map<String, String> live = new TreeMap<>();
    for (long base : SegmentRange.baseOffsetsIn(log.dir().list())) {
      ByteBuffer file = ByteBuffer.wrap(log.dir().readAll(FileNames.of(base, FileNames.LOG)));
      for (var batch : MemoryRecords.readableRecords(file).batches()) {
        if (!batch.isControlBatch()
            && aborted.stream()
                .noneMatch(txn ->
                    txn.producerId() == batch.producerId()
                        && txn.firstOffset() <= batch.baseOffset())) {
          batch.forEach(one ->
              live.compute(
                  UTF_8.decode(one.key()).toString(),
                  (key, old) -> one.hasValue() ? UTF_8.decode(one.value()).toString() : null));
        }
      }
    }
    return live;
  }

  private boolean replace() throws IOException {
    ClosedLogScan scan = new ClosedLogScan(LogFixture.ID, own.dir());
    assertThat(scan.lostSegments()).isNotEmpty();
    for (SegmentRange range : scan.lostSegments()) {
      SegmentReplacement segment = scan.startReplacing(range, own.clock.wallMs());
      while (segment.nextOffset() < range.endOffset()) {
        RangeCheck part =
            source
                .scrubbing()
                .plan(segment.nextOffset(), range.endOffset(), source.logEndOffset())
                .run(true);
        Optional<String> obstacle = segment.add(part.withSource(source.scrubbing().source()), 1);
        if (obstacle.isPresent()) {
          assertThat(obstacle.get()).containsAnyOf("purged", "compacted all");
          return false;
        }
      }
    }
    return true;
  }

  @Test
  void noDeletedOrAbortedValueReturnsAndNoneIsLost() throws Exception {
    int replaced = 0;
    for (int seed = 0; seed < 600; seed++) {
      loseSegment(seed);
      if (replace()) {
        replaced++;
        PartitionLog log = own.open(options());
        for (int pass = 0; pass < 3; pass++) {
          assertThat(live(log)).as("seed %d, pass %d", seed, pass).isEqualTo(expected);
          clean(own, log);
        }
      }
    }
    assertThat(replaced).isBetween(200, 590);
  }

  @Test
  void aPowerLossAtAnyStepLeavesTheLogRepairedOrVisiblyDamaged() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      boolean isInterrupted = true;
      for (int change = 0; isInterrupted; change++) {
        loseSegment(seed);
        own.disk.faults().powerOffAt(own.disk.faults().changes() + change);
        try {
          replace();
          isInterrupted = false;
        } catch (PowerLossError e) {
          isInterrupted = true;
        }
        own.disk.faults().powerOffAt(-1);
        own.disk.powerLoss(change);
        try {
          own.open(options()).close(true);
        } catch (CorruptLogException e) {
          if (!replace()) {
            continue;
          }
        }
        assertThat(live(own.open(options())))
            .as("seed %d, change %d", seed, change)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void reindexingOneSegmentDoesNotReplayAllLaterOnes() throws Exception {
    own = new LogFixture();
    PartitionLog log = own.open();
    for (int i = 0; i < 5; i++) {
      log.append(Batches.keyed(i, 0, 0, i == 2, 1, "k", "v"), 1, AppendOrigin.COORDINATOR);
      log.rolls().roll();
      log.syncs().flushAndWait();
    }
    log.close(true);
    own.dir().delete(FileNames.of(0, FileNames.OFFSET_INDEX));
    // A replay of this segment would fail, or miss its open transaction.
    own.overwrite(FileNames.of(2, FileNames.LOG), BatchHeader.MAGIC_AT, (byte) 0);

    assertThat(own.open(new LogOpenOptions(false, 5, 0)).lastStableOffset(5)).isEqualTo(2);
  }
}

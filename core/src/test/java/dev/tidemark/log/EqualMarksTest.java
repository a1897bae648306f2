package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.cleaner.CleanerBounds;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replicas with equal marks hold equal records, whatever their memory, segment boundaries and
 * skipped marks, and whichever of them decides. Kafka's cleaner says what must survive.
 */
@Tag("random")
class EqualMarksTest {
  private static final long DELETE_RETENTION_MS = 5_000;

  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private final List<PartitionLog> logs = new ArrayList<>();
  private final int[] sequences = new int[2];
  private Random random;
  private KafkaCleanerOracle kafka;
  private CompactionMark mark = CompactionMark.NONE;
  private int epoch;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 8 * Long.getLong("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void replicasAgreeWithEachOtherAndWithKafka(long seed, @TempDir Path dir) throws Exception {
    random = new Random(seed);
    LogConfig config =
        LogConfig.defaults().withCompact(true).withDeleteRetentionMs(DELETE_RETENTION_MS);
    for (int i = 0; i < 3; i++) {
      logs.add(
          PartitionLog.open(
              LogFixture.ID,
              new VirtualDisk(i).root().directory("t-0"),
              config,
              LogOpenOptions.unknown(),
              clock));
    }
    try (var oracle = new KafkaCleanerOracle(dir, DELETE_RETENTION_MS)) {
      kafka = oracle;
      for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 12; i++) {
          append();
        }
        clock.advanceMs(random.nextInt(4_000));
        compact();
        epoch += random.nextInt(4) == 0 ? 1 : 0;
      }
    }
    assertThat(logs).anyMatch(log -> log.manifest().loaded().purged().endOffset() > 0);
  }

  private PartitionLog leader() {
    return logs.get(epoch % logs.size());
  }

  private void append() throws Exception {
    int producer = random.nextInt(sequences.length);
    long nowMs = clock.wallMs();
    String[] records = {
      "k" + random.nextInt(60), random.nextInt(3) == 0 ? null : "v", "k" + random.nextInt(10), "w"
    };
    ByteBuffer batch =
        switch (random.nextInt(4)) {
          case 0 -> Batches.marker(producer, 0, random.nextBoolean(), 0, nowMs);
          case 1 -> Batches.keyed(producer, 0, 2 * sequences[producer]++, true, nowMs, records);
          default -> Batches.keyed(-1, 0, 0, false, nowMs, records);
        };
    leader().append(batch, epoch, AppendOrigin.COORDINATOR);
    kafka.append(batch);
    for (PartitionLog log : logs) {
      if (log != leader()) {
        log.appendReplicated(batch.duplicate());
      }
      if (random.nextInt(10) == 0) {
        roll(log);
      }
    }
  }

  private void roll(PartitionLog log) throws IOException {
    log.rolls().roll();
    kafka.roll();
  }

  private void compact() throws Exception {
    applyMark(leader());
    leader().syncs().flushAndWait();
    if (!Passes.decide(leader(), leader().logEndOffset())) {
      return;
    }
    mark = leader().compaction().current().mark();
    applyMark(leader());
    kafka.compactBelow(mark.compactedBelow(), clock.wallMs());

    Map<Long, Boolean> kept = recordsOf(leader());
    Map<Long, Boolean> ofKafka = recordsIn(kafka.batches());
    assertThat(kept).containsAllEntriesOf(ofKafka);
    kept.forEach((offset, hasValue) ->
        assertThat(hasValue ? ofKafka.containsKey(offset) : offset >= mark.purgedBelow())
            .as("offset %d may stay under %s", offset, mark)
            .isTrue());
    for (PartitionLog log : logs) {
      if (random.nextInt(3) == 0) {
        applyMark(log);
        assertThat(recordsOf(log)).isEqualTo(kept);
        assertThat(digestOf(log)).isNotEmpty().isEqualTo(digestOf(leader()));
      }
    }
  }

  private void applyMark(PartitionLog log) throws IOException {
    log.compaction().adopt(mark);
    for (int steps = 0; !log.compaction().current().isApplied(0); steps++) {
      assertThat(steps).isLessThan(500);
      switch (log.compaction().passes().need(log.logEndOffset())) {
        case TIME -> clock.advanceMs(500);
        case ROLL -> roll(log);
        case FLUSH -> log.syncs().flushAndWait();
        case PASS -> Passes.run(log, new CleanerBounds(24L * (4 << random.nextInt(6)), 0.9, 256));
        case NOTHING, RECORDS -> throw new AssertionError("cannot apply " + mark);
      }
    }
  }

  private List<Long> digestOf(PartitionLog log) {
    long end = log.logEndOffset();
    var query = new DigestQuery(DigestQuery.Kind.RECORDS, 0, end, end, 7, mark.compactedBelow());
    return new DigestScan(log, 0, query).step(Integer.MAX_VALUE).orElseThrow().sums();
  }

  private static Map<Long, Boolean> recordsOf(PartitionLog log) throws Exception {
    List<RecordBatch> batches = new ArrayList<>();
    for (StoredBatch stored : StoredBatch.read(log, 0, 1 << 20)) {
      MemoryRecords.readableRecords(stored.bytes().slice()).batches().forEach(batches::add);
    }
    return recordsIn(batches);
  }

  /** Whether each data record has a value, by offset. */
  private static Map<Long, Boolean> recordsIn(List<RecordBatch> batches) {
    Map<Long, Boolean> records = new TreeMap<>();
    for (RecordBatch batch : batches) {
      for (Record record : batch.isControlBatch() ? List.<Record>of() : batch) {
        records.put(record.offset(), record.hasValue());
      }
    }
    return records;
  }
}

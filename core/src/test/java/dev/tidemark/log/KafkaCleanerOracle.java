package dev.tidemark.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.Cleaner;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.LogToClean;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.SkimpyOffsetMap;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.internals.utils.Throttler;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** A log that Apache Kafka's own cleaner compacts, with ample memory. */
final class KafkaCleanerOracle implements AutoCloseable {
  private static final int BYTES = 1 << 16;

  private final UnifiedLog log;
  private final Cleaner cleaner;
  private long cleanBelow;

  KafkaCleanerOracle(Path dir, long deleteRetentionMs) throws Exception {
    var config =
        new LogConfig(
            Map.of(
                "cleanup.policy",
                "compact",
                "delete.retention.ms",
                deleteRetentionMs,
                "segment.index.bytes",
                4096));
    log =
        UnifiedLog.create(
            dir.resolve("t-0").toFile(),
            config,
            0,
            0,
            new KafkaScheduler(1),
            new BrokerTopicStats(),
            Time.SYSTEM,
            1,
            new ProducerStateManagerConfig(Integer.MAX_VALUE, false),
            Integer.MAX_VALUE,
            new LogDirFailureChannel(1),
            true,
            Optional.empty());
    var throttler = new Throttler(Double.MAX_VALUE, Long.MAX_VALUE, "oracle", "bytes", Time.SYSTEM);
    cleaner =
        new Cleaner(
            0,
            new SkimpyOffsetMap(BYTES),
            BYTES,
            BYTES,
            0.9,
            throttler,
            Time.SYSTEM,
            partition -> {});
  }

  void append(ByteBuffer batch) throws IOException {
    log.appendAsFollower(MemoryRecords.readableRecords(batch.duplicate()), Integer.MAX_VALUE);
    log.updateHighWatermark(log.logEndOffset());
  }

  /** Call wherever a mark may end. */
  void roll() throws IOException {
    if (log.activeSegment().size() > 0) {
      log.roll();
    }
  }

  void compactBelow(long offset, long nowMs) throws Exception {
    cleanBelow = cleaner.doClean(new LogToClean(log, cleanBelow, offset, false), nowMs).getKey();
  }

  List<RecordBatch> batches() {
    List<RecordBatch> all = new ArrayList<>();
    log.logSegments().forEach(segment -> segment.log().batches().forEach(all::add));
    return all;
  }

  @Override
  public void close() {
    log.close();
  }
}

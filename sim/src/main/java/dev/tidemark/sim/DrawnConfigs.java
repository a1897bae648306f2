package dev.tidemark.sim;

import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Configs that must not affect the guarantees. Each node and each topic draws its own subset. */
final class DrawnConfigs {
  private static final int PERCENT_SET = 30;

  /** Each entry is a key, followed by the values to choose from. */
  private static final List<String> OF_NODES =
      List.of(
          "leader.imbalance.check.interval.seconds 2 10",
          "log.cleaner.dedupe.buffer.size 2000",
          "log.cleaner.io.buffer.size 512",
          "log.cleaner.threads 2 4",
          "log.segment.delete.delay.ms 0 500",
          "max.incremental.fetch.session.cache.slots 0 1",
          "metadata.log.max.record.bytes.between.snapshots 500 5000",
          "metadata.log.max.snapshot.interval.ms 5000",
          "replica.fetch.backoff.ms 10 200",
          "replica.fetch.response.max.bytes 20000",
          "replica.fetch.wait.max.ms 50 200",
          "replica.high.watermark.checkpoint.interval.ms 100 1000 30000",
          "tidemark.controller.batch.partitions 1 2 4",
          "tidemark.fencing.fast off",
          "tidemark.leader.lease strict",
          "tidemark.log.writeback.bytes 3000 20000",
          "tidemark.lost.tail.max.bytes 0 2000",
          "tidemark.read.wait.ms 0 500",
          "tidemark.replica.fetch.buffer.bytes 0 2000",
          "tidemark.replica.fetch.max.in.flight 1 3 64",
          "tidemark.replica.hw.linger.ms 0 200",
          "tidemark.replica.lag.max.offsets 500 2000",
          "tidemark.scrub.bytes.per.second 500000");

  private static final List<String> OF_TOPICS =
      List.of(
          "file.delete.delay.ms 0 500",
          "flush.ms 200 3000",
          "index.interval.bytes 0 200",
          "max.compaction.lag.ms 5000",
          "message.timestamp.type LogAppendTime",
          "min.compaction.lag.ms 1000",
          "segment.index.bytes 240",
          "segment.jitter.ms 500",
          "segment.ms 2000 20000");

  private DrawnConfigs() {}

  static Map<String, String> ofNode(SeededRandomness randomness) {
    return draw(OF_NODES, randomness);
  }

  static Map<String, String> ofTopic(SeededRandomness randomness) {
    return draw(OF_TOPICS, randomness);
  }

  /**
   * Draws a subset of the table. Each key has its own random stream, so that adding a key does not
   * change the draws for the others.
   */
  private static Map<String, String> draw(List<String> table, SeededRandomness randomness) {
    Map<String, String> configs = new TreeMap<>();
    for (String entry : table) {
      String[] words = entry.split(" ", -1);
      SeededRandomness own = randomness.fork(words[0]);
      if (own.chance(PERCENT_SET)) {
        configs.put(words[0], words[1 + own.nextInt(words.length - 1)]);
      }
    }
    return configs;
  }
}

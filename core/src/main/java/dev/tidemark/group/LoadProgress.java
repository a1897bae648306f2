package dev.tidemark.group;

import dev.tidemark.env.Clock;
import org.apache.kafka.common.internals.Topic;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one summary for all offsets partitions that load concurrently. */
final class LoadProgress {
  private static final Logger LOG = LoggerFactory.getLogger(LoadProgress.class);

  private final Clock clock;
  private final String topic;
  private int inProgress;
  private int partitions;
  private long records;
  private long startMs;

  LoadProgress(Clock clock, String topic) {
    this.topic = topic.equals(Topic.GROUP_METADATA_TOPIC_NAME) ? "the offsets topic" : topic;
    this.clock = clock;
  }

  void onStarted() {
    if (inProgress == 0) {
      partitions = 0;
      records = 0;
      startMs = clock.monotonicMs();
    }
    inProgress++;
    partitions++;
  }

  /** Called when a load ends, even if it failed; the failure is logged elsewhere. */
  void onEnded(long loadedRecords) {
    records += loadedRecords;
    inProgress--;
    if (inProgress == 0) {
      LOG.info(
          "Loaded the groups of {} partitions of {}, {} records, in {}ms",
          partitions,
          topic,
          records,
          clock.monotonicMs() - startMs);
    }
  }
}

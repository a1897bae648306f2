package dev.tidemark.group;

import dev.tidemark.env.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one summary for all offsets partitions that load concurrently. */
final class LoadCount {
  private static final Logger LOG = LoggerFactory.getLogger(LoadCount.class);

  private final Clock clock;
  private int underWay;
  private int partitions;
  private long records;
  private long beganMs;

  LoadCount(Clock clock) {
    this.clock = clock;
  }

  void begin() {
    if (underWay == 0) {
      partitions = 0;
      records = 0;
      beganMs = clock.monotonicMs();
    }
    underWay++;
    partitions++;
  }

  /** Called when a load ends, even if it failed; the failure is logged elsewhere. */
  void end(long ofRecords) {
    records += ofRecords;
    underWay--;
    if (underWay == 0) {
      LOG.info(
          "Loaded the groups of {} partitions of the offsets topic, {} records, in {}ms",
          partitions,
          records,
          clock.monotonicMs() - beganMs);
    }
  }
}

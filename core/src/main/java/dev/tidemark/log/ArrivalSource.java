package dev.tidemark.log;

import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.protocol.batch.BatchHeader;
import java.util.List;

/** Tells a log when the batches that it appends first arrived. */
public interface ArrivalSource {
  /** For batches from a producer or a backup, and for a follower that keeps up. */
  ArrivalSource NOW = (_, nowMs) -> nowMs;

  /** For the mirror of a cluster whose retention goes by timestamps. */
  ArrivalSource TIMESTAMPS =
      (batch, nowMs) ->
          batch.maxTimestampMs() < 0 ? nowMs : Math.min(batch.maxTimestampMs(), nowMs);

  long arrivalMs(BatchHeader batch, long nowMs);

  /** The times that another log has announced. A batch without one arrives now. */
  static ArrivalSource of(List<Arrival> announced) {
    if (announced.isEmpty()) {
      return NOW;
    }
    return (batch, nowMs) -> {
      long timeMs = Arrival.latestMs(announced, batch.baseOffset(), batch.lastOffset() + 1);
      return timeMs < 0 ? nowMs : timeMs;
    };
  }
}

package dev.tidemark.client;

import java.time.Duration;
import org.apache.kafka.common.Uuid;

/**
 * A leader's high watermark (exclusive). It covers everything committed before {@code requestedAt}.
 * That time is taken before the request is sent, so that a delayed response cannot look fresh.
 */
record ReadPoint(Uuid topicId, int leaderEpoch, long highWatermark, Moment requestedAt) {
  boolean sameEpoch(ReadPoint other) {
    return topicId.equals(other.topicId) && leaderEpoch == other.leaderEpoch;
  }

  Duration stalenessAt(Moment readStart) {
    return readStart.since(requestedAt);
  }
}

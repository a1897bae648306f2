package dev.tidemark.client;

import java.time.Duration;
import org.apache.kafka.common.Uuid;

/**
 * A leader's high watermark (exclusive). It covers everything committed before {@code requestedAt}.
 * That time is taken before the request is sent, so that a delayed response cannot look fresh.
 *
 * @param readableEnd where reads end: the last stable offset with read_committed, and otherwise the
 *     high watermark
 */
record ReadPoint(
    Uuid topicId, int leaderEpoch, long highWatermark, long readableEnd, Moment requestedAt) {
  boolean sameEpoch(ReadPoint other) {
    return topicId.equals(other.topicId) && leaderEpoch == other.leaderEpoch;
  }

  Duration stalenessAt(Moment readStart) {
    return readStart.since(requestedAt);
  }
}

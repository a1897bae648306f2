package dev.tidemark.api.fetch;

import dev.tidemark.partition.PartitionFetch;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** A partition in a fetch session: the client's position, and the offsets last sent to it (KIP-227). */
final class FetchedPartition {
  private PartitionFetch position;
  private long toldHighWatermark = -1;
  private long toldLastStableOffset = -1;
  private long toldLogStartOffset = -1;

  FetchedPartition(PartitionFetch.Key key) {
    this.position = new PartitionFetch(key, 0, -1, -1, 0);
  }

  PartitionFetch.Key key() {
    return position.key();
  }

  PartitionFetch position() {
    return position;
  }

  void update(FetchPartition wanted) {
    position =
        new PartitionFetch(
            key(),
            wanted.fetchOffset(),
            wanted.currentLeaderEpoch(),
            wanted.lastFetchedEpoch(),
            wanted.partitionMaxBytes());
  }

  /** Records the offsets in a response, and returns whether an incremental one must include them. */
  boolean noteTold(PartitionData answer) {
    boolean news =
        FetchResponse.recordsSize(answer) > 0
            || answer.highWatermark() != toldHighWatermark
            || answer.lastStableOffset() != toldLastStableOffset
            || answer.logStartOffset() != toldLogStartOffset
            || FetchResponse.isPreferredReplica(answer)
            || FetchResponse.isDivergingEpoch(answer)
            || answer.errorCode() != Errors.NONE.code();
    toldHighWatermark = answer.highWatermark();
    toldLastStableOffset = answer.lastStableOffset();
    toldLogStartOffset = answer.logStartOffset();
    if (answer.errorCode() != Errors.NONE.code()) {
      toldHighWatermark = -1; // so that the first response after the error is included too
    }
    return news;
  }
}

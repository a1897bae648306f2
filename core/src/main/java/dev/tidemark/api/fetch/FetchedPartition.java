package dev.tidemark.api.fetch;

import dev.tidemark.partition.PartitionFetch;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/** What a client wants of one partition, and what it was last told of it (KIP-227). */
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

  /** True if an incremental answer has to name this partition; remembers what it tells. */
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
      toldHighWatermark = -1; // the end of an error is news as well
    }
    return news;
  }
}

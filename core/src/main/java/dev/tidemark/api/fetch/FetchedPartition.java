package dev.tidemark.api.fetch;

import dev.tidemark.partition.request.PartitionFetch;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * A partition in a fetch session: the client's position, and the offsets last sent to it (KIP-227).
 */
final class FetchedPartition {
  private PartitionFetch position;
  private long sentHighWatermark = -1;
  private long sentLastStableOffset = -1;
  private long sentLogStartOffset = -1;

  FetchedPartition(PartitionFetch.Key key) {
    this.position = new PartitionFetch(key, 0, -1, -1, 0);
  }

  PartitionFetch.Key key() {
    return position.key();
  }

  PartitionFetch position() {
    return position;
  }

  void update(FetchPartition requested) {
    position =
        new PartitionFetch(
            key(),
            requested.fetchOffset(),
            requested.currentLeaderEpoch(),
            requested.lastFetchedEpoch(),
            requested.partitionMaxBytes());
  }

  /**
   * Records the offsets in a response, and returns whether an incremental response must include
   * this partition.
   */
  boolean recordResponse(PartitionData response) {
    boolean changed =
        FetchResponse.recordsSize(response) > 0
            || response.highWatermark() != sentHighWatermark
            || response.lastStableOffset() != sentLastStableOffset
            || response.logStartOffset() != sentLogStartOffset
            || FetchResponse.isPreferredReplica(response)
            || FetchResponse.isDivergingEpoch(response)
            || response.errorCode() != Errors.NONE.code();
    sentHighWatermark = response.highWatermark();
    sentLastStableOffset = response.lastStableOffset();
    sentLogStartOffset = response.logStartOffset();
    if (response.errorCode() != Errors.NONE.code()) {
      sentHighWatermark = -1; // so that the first response after the error is included too
    }
    return changed;
  }
}

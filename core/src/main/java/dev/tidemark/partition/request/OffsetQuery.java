package dev.tidemark.partition.request;

import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * One partition of a ListOffsets request.
 *
 * @param version of the request
 * @param replicaId -1 for a consumer, -2 for a debugging client that may query any replica, or a
 *     broker id
 * @param wantsReadPoint whether the client uses the latest offset to prove that a read is fresh
 */
public record OffsetQuery(
    String topic,
    ListOffsetsPartition partition,
    short version,
    boolean readCommitted,
    int replicaId,
    boolean wantsReadPoint) {
  /** Whether records have to be read to find the offset. */
  boolean searchesByTimestamp() {
    return partition.timestamp() >= 0 || partition.timestamp() == ListOffsetsRequest.MAX_TIMESTAMP;
  }

  boolean isFromClient() {
    return replicaId == ListOffsetsRequest.CONSUMER_REPLICA_ID;
  }
}

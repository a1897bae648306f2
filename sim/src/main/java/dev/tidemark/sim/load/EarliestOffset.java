package dev.tidemark.sim.load;

import java.util.List;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Looks up the log start offset, where a consumer continues after its next record was deleted. */
final class EarliestOffset {
  private static final int VERSION = 9;

  private EarliestOffset() {}

  /**
   * Sends ListOffsets to the leader, and passes the offset to {@code then}, or -1 if there was an
   * error or no response.
   */
  static void lookUp(ClusterClient client, int leader, int partition, LongConsumer then) {
    ListOffsetsPartition requested =
        new ListOffsetsPartition()
            .setPartitionIndex(partition)
            .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(
                List.of(
                    new ListOffsetsTopic()
                        .setName(client.topic())
                        .setPartitions(List.of(requested))));
    client.call(
        leader,
        ApiKeys.LIST_OFFSETS,
        VERSION,
        request,
        response -> {
          long offset = -1;
          if (response instanceof ListOffsetsResponseData data) {
            var one = data.topics().get(0).partitions().get(0);
            offset = one.errorCode() == Errors.NONE.code() ? one.offset() : -1;
          }
          then.accept(offset);
        });
  }
}

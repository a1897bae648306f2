package dev.tidemark.sim.load;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.LeaderAnswer;
import dev.tidemark.sim.check.PartitionHistory;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** Continuously sends ListOffsets for a topic's end offsets to every broker. Only leaders may respond without an error. */
public final class LeaderWatch {
  private static final int VERSION = 9;

  /** Per partition in the request. */
  private static final int MAX_PAUSE_MS = 30;

  private final ClusterClient client;
  private static final int NOT_STAMPED = -1;
  private static final int PERCENT_STAMPED = 20;

  private final List<PartitionHistory> histories;
  private final int[] epochs;

  /**
 * Starts polling.
 *
 * @param histories one per partition, in order
 */
  public LeaderWatch(SimulatedCluster cluster, String topic, List<PartitionHistory> histories) {
    this.client = new ClusterClient(cluster, "watch", topic);

    this.histories = histories;
    this.epochs = new int[histories.size()];
    for (ClusterNode node : cluster.brokers()) {
      client.execute(() -> ask(node.id()));
    }
  }

  private void ask(int nodeId) {
    List<ListOffsetsPartition> all = new ArrayList<>();
    int[] stamps = new int[histories.size()];
    for (int i = 0; i < histories.size(); i++) {
      stamps[i] = stamp(i);
      all.add(
          new ListOffsetsPartition()
              .setCurrentLeaderEpoch(stamps[i])
              .setPartitionIndex(i)
              .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
    }
    ListOffsetsRequestData request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(List.of(new ListOffsetsTopic().setName(client.topic()).setPartitions(all)));
    client.call(
        nodeId,
        ApiKeys.LIST_OFFSETS,
        VERSION,
        request,
        answer -> {
          onAnswer(nodeId, stamps, answer);
          client.after(
              1 + client.randomness().nextInt(MAX_PAUSE_MS * stamps.length), () -> ask(nodeId));
        });
  }

  /** Sometimes returns a leader epoch for the request, often an outdated one. */
  private int stamp(int partition) {
    return client.randomness().chance(PERCENT_STAMPED)
        ? Math.max(0, epochs[partition] - client.randomness().nextInt(2))
        : NOT_STAMPED;
  }

  private void onAnswer(int nodeId, int[] stamps, @Nullable ApiMessage answer) {
    if (answer == null) {
      return;
    }

    long receivedNs = client.nowNs();
    for (var topic : ((ListOffsetsResponseData) answer).topics()) {
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NONE.code()) {
          int partition = one.partitionIndex();
          int epoch = one.leaderEpoch();
          PartitionHistory history = histories.get(partition);
          long leftNs = client.requireLease(nodeId, history);
          history.answered(new LeaderAnswer(nodeId, epoch, one.offset(), leftNs, receivedNs));
          if (stamps[partition] != NOT_STAMPED && stamps[partition] != epoch) {
            history.violation(
                "node %d responded in leader epoch %d to a request for epoch %d"
                    .formatted(nodeId, epoch, stamps[partition]));
          }
          epochs[partition] = Math.max(epochs[partition], epoch);
        }
      }
    }
  }
}

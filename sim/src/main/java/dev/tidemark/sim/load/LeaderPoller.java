package dev.tidemark.sim.load;

import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.LeaderObservation;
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

/**
 * Continuously sends ListOffsets for a topic's end offsets to every broker. Only leaders may
 * respond without an error.
 */
public final class LeaderPoller {
  private static final int VERSION = 9;

  /** The longest pause between requests, per partition in the request. */
  private static final int MAX_PAUSE_MS = 30;

  private final ClusterClient client;
  private static final int NO_EPOCH = -1;
  private static final int PERCENT_WITH_EPOCH = 20;

  private final List<PartitionHistory> histories;
  private final int[] epochs;

  /**
   * Starts polling.
   *
   * @param histories one per partition, in order
   */
  public LeaderPoller(SimulatedCluster cluster, String topic, List<PartitionHistory> histories) {
    this.client = new ClusterClient(cluster, "watch", topic);

    this.histories = histories;
    this.epochs = new int[histories.size()];
    for (ClusterNode node : cluster.brokers()) {
      client.execute(() -> poll(node.id()));
    }
  }

  private void poll(int nodeId) {
    List<ListOffsetsPartition> all = new ArrayList<>();
    int[] requestEpochs = new int[histories.size()];
    for (int i = 0; i < histories.size(); i++) {
      requestEpochs[i] = drawEpoch(i);
      all.add(
          new ListOffsetsPartition()
              .setCurrentLeaderEpoch(requestEpochs[i])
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
        response -> {
          onResponse(nodeId, requestEpochs, response);
          client.after(
              1 + client.randomness().nextInt(MAX_PAUSE_MS * requestEpochs.length),
              () -> poll(nodeId));
        });
  }

  /**
   * Draws a request's current leader epoch: usually none, otherwise the latest known epoch or the
   * one before it.
   */
  private int drawEpoch(int partition) {
    return client.randomness().chance(PERCENT_WITH_EPOCH)
        ? Math.max(0, epochs[partition] - client.randomness().nextInt(2))
        : NO_EPOCH;
  }

  private void onResponse(int nodeId, int[] requestEpochs, @Nullable ApiMessage response) {
    if (response == null) {
      return;
    }

    long receivedNs = client.nowNs();
    for (var topic : ((ListOffsetsResponseData) response).topics()) {
      for (var one : topic.partitions()) {
        if (one.errorCode() == Errors.NONE.code()) {
          int partition = one.partitionIndex();
          int epoch = one.leaderEpoch();
          PartitionHistory history = histories.get(partition);
          long sentNs = client.requireLeader(nodeId, history, 0);
          history.onLeaderResponse(
              new LeaderObservation(nodeId, epoch, one.offset(), sentNs, receivedNs));
          if (requestEpochs[partition] != NO_EPOCH && requestEpochs[partition] != epoch) {
            history.violation(
                "node %d responded in leader epoch %d to a request for epoch %d"
                    .formatted(nodeId, epoch, requestEpochs[partition]));
          }
          epochs[partition] = Math.max(epochs[partition], epoch);
        }
      }
    }
  }
}

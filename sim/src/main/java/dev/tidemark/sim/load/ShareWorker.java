package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ShareHistory;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * A member of a share group. Once it has an assignment it reads all partitions, so that the members
 * compete. The first member also watches the group's stored start offsets.
 */
public final class ShareWorker {
  private static final int HEARTBEAT_MS = 2_000;

  private final ClusterClient client;
  private final CoordinatorLink coordinator;
  private final ShareHistory history;
  private final List<ShareReads> sessions = new ArrayList<>();
  private final boolean watches;
  private int epoch;
  private boolean isAssigned;

  public ShareWorker(SimulatedCluster cluster, int number, ShareHistory history) {
    String name = history.group().id() + "-" + number;
    this.client = new ClusterClient(cluster, name, history.group().topic());
    this.coordinator = new CoordinatorLink(client, history.group().id());
    this.history = history;
    this.watches = number == 0;
    // Apart from the heartbeats, since a waiting fetch occupies its connection.
    ClusterClient reader = new ClusterClient(cluster, name + "-reader", history.group().topic());
    cluster
        .brokers()
        .forEach(
            node -> sessions.add(new ShareReads(reader, node, name, history, () -> isAssigned)));
    client.execute(this::heartbeat);
  }

  /** Accepts every record that can succeed from now on, without delay. */
  public void quiesce() {
    sessions.forEach(ShareReads::quiesce);
  }

  private void heartbeat() {
    var request =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(history.group().id())
            .setMemberId(client.name())
            .setMemberEpoch(epoch)
            .setSubscribedTopicNames(List.of(client.topic()));
    coordinator.call(
        ApiKeys.SHARE_GROUP_HEARTBEAT,
        1,
        request,
        response -> {
          if (response instanceof ShareGroupHeartbeatResponseData result
              && result.errorCode() == Errors.NONE.code()) {
            isAssigned |=
                result.assignment() != null && !result.assignment().topicPartitions().isEmpty();
            epoch =
                isAssigned ? result.memberEpoch() : 0; // a join always gets the whole assignment
          } else {
            epoch = 0;
            coordinator.forget();
          }
          client.after(
              isAssigned ? HEARTBEAT_MS : HEARTBEAT_MS / 4,
              watches && isAssigned ? this::describeOffsets : this::heartbeat);
        });
  }

  private void describeOffsets() {
    var request =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(history.group().id())
                        .setTopics(null)));
    coordinator.call(
        ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
        1,
        request,
        response -> {
          if (response instanceof DescribeShareGroupOffsetsResponseData described) {
            described.groups().stream()
                .flatMap(group -> group.topics().stream())
                .flatMap(topic -> topic.partitions().stream())
                .filter(one -> one.errorCode() == Errors.NONE.code())
                .forEach(one -> history.onStartOffset(one.partitionIndex(), one.startOffset()));
          }
          heartbeat();
        });
  }
}

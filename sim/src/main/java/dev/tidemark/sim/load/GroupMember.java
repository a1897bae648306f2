package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.GroupHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * A member of a consumer group (KIP-848) that reads its assigned partitions and commits its
 * position. It resumes from the group's committed offset whenever it is assigned a partition.
 */
public final class GroupMember {
  static final String GROUP = "anglers";
  private static final int HEARTBEAT_VERSION = 1;
  private static final int FIND_VERSION = 4;
  private static final int OFFSETS_VERSION = 9;
  private static final int HEARTBEAT_MS = 500;
  private static final int REBALANCE_MS = 10_000;
  private static final int MAX_PAUSE_MS = 300;
  private static final int NONE = -1;

  /**
   * The chance that, after a commit, the member fetches the committed offset instead of continuing
   * from its position.
   */
  private static final int PERCENT_OFFSET_FETCHES = 20;

  private final ClusterClient client;
  private final GroupHistory history;
  private final TreeMap<Integer, AssignedPartition> owned = new TreeMap<>();
  private List<ConsumerGroupHeartbeatResponseData.TopicPartitions> assigned = List.of();
  private int coordinator = NONE;
  private int epoch;
  private boolean reportsAssignment = true;
  private boolean missedResponse;

  /** Joins the group. */
  public GroupMember(SimulatedCluster cluster, String name, String topic, GroupHistory history) {
    this.client = new ClusterClient(cluster, name, topic);
    this.history = history;
    client.execute(this::sendHeartbeat);
  }

  // --- membership ---

  private void sendHeartbeat() {
    if (coordinator == NONE) {
      FindCoordinatorRequestData request =
          new FindCoordinatorRequestData().setKeyType((byte) 0).setCoordinatorKeys(List.of(GROUP));
      client.call(
          client.anyNode(), ApiKeys.FIND_COORDINATOR, FIND_VERSION, request, this::onCoordinator);
      return;
    }
    ConsumerGroupHeartbeatRequestData request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setMemberId(client.name())
            .setMemberEpoch(epoch)
            .setTopicPartitions(reportsAssignment ? ownedPartitions() : null);
    // The coordinator resends the assignment only for a full heartbeat.
    if (epoch == 0 || missedResponse) {
      request
          .setRebalanceTimeoutMs(REBALANCE_MS)
          .setSubscribedTopicNames(List.of(client.topic()))
          .setTopicPartitions(ownedPartitions());
    }
    missedResponse = true;
    client.call(
        coordinator,
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        HEARTBEAT_VERSION,
        request,
        this::onHeartbeat);
  }

  private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> ownedPartitions() {
    return assigned.stream()
        .map(one ->
            new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                .setTopicId(one.topicId())
                .setPartitions(one.partitions()))
        .toList();
  }

  private void onCoordinator(@Nullable ApiMessage response) {
    if (response instanceof FindCoordinatorResponseData result
        && !result.coordinators().isEmpty()) {
      var one = result.coordinators().get(0);
      coordinator = one.errorCode() == Errors.NONE.code() ? one.nodeId() : NONE;
    }
    client.after(HEARTBEAT_MS, this::sendHeartbeat);
  }

  private void onHeartbeat(@Nullable ApiMessage response) {
    if (response instanceof ConsumerGroupHeartbeatResponseData result) {
      Errors error = Errors.forCode(result.errorCode());
      if (error == Errors.NONE) {
        epoch = result.memberEpoch();
        missedResponse = false;
        reportsAssignment = result.assignment() != null;
        if (result.assignment() != null) {
          applyAssignment(result.assignment().topicPartitions());
        }
      } else {
        onError(error);
      }
    } else {
      coordinator = NONE;
    }
    client.after(HEARTBEAT_MS, this::sendHeartbeat);
  }

  private void onError(Errors error) {
    if (error == Errors.UNKNOWN_MEMBER_ID || error == Errors.FENCED_MEMBER_EPOCH) {
      epoch = 0;
      applyAssignment(List.of());
    } else {
      coordinator = NONE;
    }
  }

  private void applyAssignment(
      List<ConsumerGroupHeartbeatResponseData.TopicPartitions> assignment) {
    assigned = assignment;
    List<Integer> partitions = new ArrayList<>();
    assignment.forEach(one -> partitions.addAll(one.partitions()));
    owned.values().stream()
        .filter(assignedPartition -> !partitions.contains(assignedPartition.partition))
        .forEach(assignedPartition -> assignedPartition.revoked = true);
    owned.keySet().retainAll(partitions);
    for (int partition : partitions) {
      if (!owned.containsKey(partition)) {
        AssignedPartition assignedPartition = new AssignedPartition(partition);
        owned.put(partition, assignedPartition);
        assignedPartition.fetchOffset();
      }
    }
  }

  // --- consuming ---

  /** The member's state for one assigned partition, until the partition is revoked. */
  private final class AssignedPartition {
    private final int partition;
    private long position;
    private boolean revoked;

    AssignedPartition(int partition) {
      this.partition = partition;
    }

    private void later(Runnable next) {
      client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS * Math.max(1, owned.size())), next);
    }

    private void fetchOffset() {
      if (revoked) {
        return;
      }
      long known = history.known(partition);
      OffsetFetchRequestData request =
          new OffsetFetchRequestData()
              .setRequireStable(true)
              .setGroups(
                  List.of(
                      new OffsetFetchRequestData.OffsetFetchRequestGroup()
                          .setGroupId(GROUP)
                          .setMemberId(client.name())
                          .setMemberEpoch(epoch)
                          .setTopics(
                              List.of(
                                  new OffsetFetchRequestData.OffsetFetchRequestTopics()
                                      .setName(client.topic())
                                      .setPartitionIndexes(List.of(partition))))));
      client.call(
          coordinator == NONE ? client.anyNode() : coordinator,
          ApiKeys.OFFSET_FETCH,
          OFFSETS_VERSION,
          request,
          response -> onOffset(known, response));
    }

    private void onOffset(long known, @Nullable ApiMessage response) {
      if (response instanceof OffsetFetchResponseData result) {
        var group = result.groups().get(0);
        if (group.errorCode() == Errors.NONE.code()) {
          var one = group.topics().get(0).partitions().get(0);
          if (one.errorCode() == Errors.NONE.code()) {
            history.onOffsetFetched(
                client.name(), partition, Math.max(0, one.committedOffset()), known);
            position = Math.max(0, one.committedOffset());
            fetch();
            return;
          }
        }
      }
      later(this::fetchOffset);
    }

    private void fetch() {
      Integer leader = client.leaderOf(partition);
      if (revoked) {
        return;
      }
      if (leader == null) {
        client.refresh();
        later(this::fetch);
        return;
      }
      FetchRequestData request = PartitionFetch.request(client.topic(), partition, position);
      // Without the epoch, a former leader would go on serving the member as a follower.
      request.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(client.epochOf(partition));
      client.call(leader, ApiKeys.FETCH, PartitionFetch.VERSION, request, this::onRecords);
    }

    private void onRecords(@Nullable ApiMessage response) {
      FetchResponseData.PartitionData data = PartitionFetch.data(response);
      Integer leader = client.leaderOf(partition);
      if (data != null && data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code() && leader != null) {
        EarliestOffset.lookUp(client, leader, partition, this::resumeFrom);
        return;
      }
      if (data == null || data.errorCode() != Errors.NONE.code()) {
        client.refresh();
        later(this::fetch);
        return;
      }
      List<Record> records = PartitionFetch.records(data, position);
      if (records.isEmpty()) {
        later(this::fetch);
        return;
      }
      history.read(client.name(), partition, position, records.get(0).offset());
      position = records.get(records.size() - 1).offset() + 1;
      commit();
    }

    private void resumeFrom(long earliest) {
      position = Math.max(position, earliest);
      later(this::fetch);
    }

    private void commit() {
      if (revoked) {
        return;
      }
      long known = history.known(partition);
      long offset = position;
      history.onCommitSent(partition, offset);
      OffsetCommitRequestData request =
          Requests.commit(GROUP, client.topic(), partition, offset)
              .setMemberId(client.name())
              .setGenerationIdOrMemberEpoch(epoch);
      client.call(
          coordinator == NONE ? client.anyNode() : coordinator,
          ApiKeys.OFFSET_COMMIT,
          Requests.COMMIT_VERSION,
          request,
          response -> onCommitted(offset, known, response));
    }

    private void onCommitted(long offset, long known, @Nullable ApiMessage response) {
      boolean done =
          response instanceof OffsetCommitResponseData result
              && result.topics().get(0).partitions().get(0).errorCode() == Errors.NONE.code();
      if (response == null) {
        history.onNoResponse(partition, offset);
      }
      if (!done) {
        later(this::commit);
        return;
      }
      history.committed(client.name(), partition, offset, known);
      later(client.randomness().chance(PERCENT_OFFSET_FETCHES) ? this::fetchOffset : this::fetch);
    }
  }
}

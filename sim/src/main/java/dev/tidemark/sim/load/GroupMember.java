package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.GroupHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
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

/** A member of a consumer group (KIP-848) that reads its assigned partitions and commits its position. It resumes from the group's committed offset whenever it is assigned a partition. */
public final class GroupMember {
  static final String GROUP = "anglers";
  private static final int HEARTBEAT_VERSION = 1;
  private static final int FIND_VERSION = 4;
  private static final int OFFSETS_VERSION = 9;
  private static final int HEARTBEAT_MS = 500;
  private static final int REBALANCE_MS = 10_000;
  private static final int MAX_PAUSE_MS = 300;
  private static final int NONE = -1;

  /** How often the member fetches the committed offset after a commit instead of trusting its position. */
  private static final int PERCENT_ASKS = 20;

  private final ClusterClient client;
  private final GroupHistory history;
  private final TreeMap<Integer, Share> shares = new TreeMap<>();
  private List<ConsumerGroupHeartbeatResponseData.TopicPartitions> assigned = List.of();
  private int coordinator = NONE;
  private int epoch;
  private boolean tellsShares = true;
  private boolean missedAnswer;

  /** Joins the group. */
  public GroupMember(SimulatedCluster cluster, String name, String topic, GroupHistory history) {
    this.client = new ClusterClient(cluster, name, topic);
    this.history = history;
    client.execute(this::beat);
  }

  // --- membership ---

  private void beat() {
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
            .setTopicPartitions(tellsShares ? told() : null);
    if (epoch == 0 || missedAnswer) { // only a full heartbeat gets the assignment again
      request
          .setRebalanceTimeoutMs(REBALANCE_MS)
          .setSubscribedTopicNames(List.of(client.topic()))
          .setTopicPartitions(told());
    }
    missedAnswer = true;
    client.call(
        coordinator,
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        HEARTBEAT_VERSION,
        request,
        this::onHeartbeat);
  }

  private List<ConsumerGroupHeartbeatRequestData.TopicPartitions> told() {
    return assigned.stream()
        .map(
            one ->
                new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                    .setTopicId(one.topicId())
                    .setPartitions(one.partitions()))
        .toList();
  }

  private void onCoordinator(@Nullable ApiMessage answer) {
    if (answer instanceof FindCoordinatorResponseData told && !told.coordinators().isEmpty()) {
      var one = told.coordinators().get(0);
      coordinator = one.errorCode() == Errors.NONE.code() ? one.nodeId() : NONE;
    }
    client.after(HEARTBEAT_MS, this::beat);
  }

  private void onHeartbeat(@Nullable ApiMessage answer) {
    if (answer instanceof ConsumerGroupHeartbeatResponseData told) {
      Errors error = Errors.forCode(told.errorCode());
      if (error == Errors.NONE) {
        epoch = told.memberEpoch();
        missedAnswer = false;
        tellsShares = told.assignment() != null;
        if (told.assignment() != null) {
          take(told.assignment().topicPartitions());
        }
      } else {
        onError(error);
      }
    } else {
      coordinator = NONE;
    }
    client.after(HEARTBEAT_MS, this::beat);
  }

  private void onError(Errors error) {
    if (error == Errors.UNKNOWN_MEMBER_ID || error == Errors.FENCED_MEMBER_EPOCH) {
      epoch = 0;
      take(List.of());
    } else {
      coordinator = NONE;
    }
  }

  private void take(List<ConsumerGroupHeartbeatResponseData.TopicPartitions> now) {
    assigned = now;
    List<Integer> partitions = new ArrayList<>();
    now.forEach(one -> partitions.addAll(one.partitions()));
    shares.values().stream()
        .filter(share -> !partitions.contains(share.partition))
        .forEach(share -> share.lost = true);
    shares.keySet().retainAll(partitions);
    for (int partition : partitions) {
      if (!shares.containsKey(partition)) {
        Share share = new Share(partition);
        shares.put(partition, share);
        share.askOffset();
      }
    }
  }

  // --- consuming ---

  /** A partition, for as long as it is assigned. */
  private final class Share {
    private final int partition;
    private long position;
    private boolean lost;

    Share(int partition) {
      this.partition = partition;
    }

    private void later(Runnable next) {
      client.after(
          1 + client.randomness().nextInt(MAX_PAUSE_MS * Math.max(1, shares.size())), next);
    }

    private void askOffset() {
      if (lost) {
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
          answer -> onOffset(known, answer));
    }

    private void onOffset(long known, @Nullable ApiMessage answer) {
      if (answer instanceof OffsetFetchResponseData told) {
        var group = told.groups().get(0);
        if (group.errorCode() == Errors.NONE.code()) {
          var one = group.topics().get(0).partitions().get(0);
          if (one.errorCode() == Errors.NONE.code()) {
            history.told(client.name(), partition, Math.max(0, one.committedOffset()), known);
            position = Math.max(0, one.committedOffset());
            fetch();
            return;
          }
        }
      }
      later(this::askOffset);
    }

    private void fetch() {
      Integer leader = client.leaderOf(partition);
      if (lost) {
        return;
      }
      if (leader == null) {
        client.refresh();
        later(this::fetch);
        return;
      }
      client.call(
          leader,
          ApiKeys.FETCH,
          PartitionFetch.VERSION,
          PartitionFetch.request(client.topic(), partition, position),
          this::onRecords);
    }

    private void onRecords(@Nullable ApiMessage answer) {
      FetchResponseData.PartitionData data = PartitionFetch.data(answer);
      Integer leader = client.leaderOf(partition);
      if (data != null && data.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code() && leader != null) {
        Earliest.ask(client, leader, partition, this::goOnFrom);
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

    private void goOnFrom(long earliest) {
      position = Math.max(position, earliest);
      later(this::fetch);
    }

    private void commit() {
      if (lost) {
        return;
      }
      long known = history.known(partition);
      long offset = position;
      OffsetCommitRequestData request =
          Requests.commit(GROUP, client.topic(), partition, offset)
              .setMemberId(client.name())
              .setGenerationIdOrMemberEpoch(epoch);
      client.call(
          coordinator == NONE ? client.anyNode() : coordinator,
          ApiKeys.OFFSET_COMMIT,
          Requests.COMMIT_VERSION,
          request,
          answer -> onCommitted(offset, known, answer));
    }

    private void onCommitted(long offset, long known, @Nullable ApiMessage answer) {
      boolean done =
          answer instanceof OffsetCommitResponseData told
              && told.topics().get(0).partitions().get(0).errorCode() == Errors.NONE.code();
      if (answer == null) {
        history.gaveUp(partition, offset);
      }
      if (!done) {
        later(this::commit);
        return;
      }
      history.committed(client.name(), partition, offset, known);
      later(client.randomness().chance(PERCENT_ASKS) ? this::askOffset : this::fetch);
    }
  }
}

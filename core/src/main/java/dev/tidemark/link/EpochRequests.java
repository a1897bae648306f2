package dev.tidemark.link;

import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.ControllerChannel;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.PartitionReplica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests new leader epochs for mirrors, many in one AlterPartition request. A request is repeated
 * until the replica has left the epoch, since only the metadata shows whether it has succeeded.
 */
final class EpochRequests {
  private static final Logger LOG = LoggerFactory.getLogger(EpochRequests.class);
  private static final int MAX_PER_REQUEST = 1_000;
  private static final long TIMEOUT_MS = 5_000;
  private static final long RETRY_MS = 500;

  private record Wanted(PartitionReplica role, int leaderEpoch, int minEpoch, boolean shrinksIsr) {
    boolean isOver() {
      return role.isStopped() || role.leaderEpoch() != leaderEpoch;
    }
  }

  private final int nodeId;
  private final LongSupplier brokerEpoch;
  private final ControllerChannel channel;
  private final Timers timers;
  private final Map<LogId, Wanted> unsent = new LinkedHashMap<>();
  private boolean isBusy;

  EpochRequests(int nodeId, LongSupplier brokerEpoch, ControllerChannel channel, Timers timers) {
    this.nodeId = nodeId;
    this.brokerEpoch = brokerEpoch;
    this.channel = channel;
    this.timers = timers;
  }

  /** The metadata must name this broker as the leader in the role's epoch. */
  void request(PartitionReplica role, int minEpoch) {
    enqueue(new Wanted(role, role.leaderEpoch(), minEpoch, false));
  }

  /**
   * Followers of a compacted log may have to copy it all again, and must not be elected meanwhile.
   */
  void requestAfterTruncation(PartitionReplica role) {
    enqueue(new Wanted(role, role.leaderEpoch(), 0, role.log().config().compact()));
  }

  private void enqueue(Wanted wanted) {
    if (!wanted.isOver()) {
      unsent.put(wanted.role.log().id(), wanted);
      if (!isBusy) {
        timers.schedule(0, this::send);
        isBusy = true;
      }
    }
  }

  private void send() {
    unsent.values().removeIf(Wanted::isOver);
    List<Wanted> sent = unsent.values().stream().limit(MAX_PER_REQUEST).toList();
    isBusy = !sent.isEmpty();
    if (!isBusy) {
      return;
    }
    sent.forEach(one -> unsent.remove(one.role.log().id()));
    channel.send(
        ApiKeys.ALTER_PARTITION,
        request(sent),
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            onEnded(sent);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            LOG.debug("Failed to request leader epochs for {} mirrors: {}", sent.size(), failure);
            onEnded(sent);
          }
        });
  }

  private void onEnded(List<Wanted> sent) {
    timers.schedule(RETRY_MS, () -> sent.forEach(this::enqueue));
    send();
  }

  private AlterPartitionRequestData request(List<Wanted> sent) {
    Map<Uuid, AlterPartitionRequestData.TopicData> topics = new LinkedHashMap<>();
    for (Wanted one : sent) {
      LogId id = one.role.log().id();
      var partition =
          new AlterPartitionRequestData.PartitionData()
              .setPartitionIndex(id.partition())
              .setLeaderEpoch(one.leaderEpoch);
      if (one.shrinksIsr) {
        partition
            .newIsrWithEpochs()
            .add(
                new AlterPartitionRequestData.BrokerState()
                    .setBrokerId(nodeId)
                    .setBrokerEpoch(brokerEpoch.getAsLong()));
      }
      PrivateField.MIRROR_EPOCH.putLong(partition, one.minEpoch);
      topics
          .computeIfAbsent(
              id.topicId(), key -> new AlterPartitionRequestData.TopicData().setTopicId(key))
          .partitions()
          .add(partition);
    }
    return new AlterPartitionRequestData()
        .setBrokerId(nodeId)
        .setBrokerEpoch(brokerEpoch.getAsLong())
        .setTopics(List.copyOf(topics.values()));
  }
}

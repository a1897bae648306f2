package dev.tidemark.sim.load;

import dev.tidemark.sim.TransactionRequests.Call;
import dev.tidemark.sim.check.ReplicaHealth;
import java.util.List;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.SharePartitionKey;
import org.jspecify.annotations.Nullable;

/**
 * Writes a record, and acquires and accepts it in a share group. It joins only to have the group's
 * state initialized, since a share session needs no membership.
 */
final class ShareScript implements BystanderScript {
  private static final String GROUP = "beachcombers";
  private static final int VERSION = 1;
  private static final int MAX_RECORDS = 20;
  private static final int MAX_WAIT_MS = 100;

  private final ClusterClient client;
  private final ReplicaHealth health;
  private final Uuid topicId;
  private final String stateKey;
  private ApiKeys step = ApiKeys.SHARE_GROUP_HEARTBEAT;
  private List<AcquiredRecords> acquired = List.of();
  private int sessionEpoch;

  /** Acquiring records again after a failed acknowledgement is no progress. */
  private boolean hasFailedToAccept;

  ShareScript(ClusterClient client, ReplicaHealth health) {
    this.client = client;
    this.health = health;
    this.topicId = health.idOf(Bystander.TOPIC);
    this.stateKey = SharePartitionKey.asCoordinatorKey(GROUP, topicId, 0);
  }

  @Override
  public List<TopicPartition> partitions() {
    TopicPartition state = health.partitionFor(Topic.SHARE_GROUP_STATE_TOPIC_NAME, stateKey);
    return step == ApiKeys.SHARE_GROUP_HEARTBEAT
        ? List.of(Bystander.DATA, state, Bystander.OFFSETS)
        : List.of(Bystander.DATA, state);
  }

  @Override
  public int successesToRecover() {
    return 3;
  }

  @Override
  public Step next(int successes) {
    return switch (step) {
      case SHARE_GROUP_HEARTBEAT -> new Step(Bystander.OFFSETS, new Call(VERSION, join()));
      case SHARE_FETCH -> new Step(Bystander.DATA, new Call(VERSION, fetch()));
      case SHARE_ACKNOWLEDGE -> new Step(Bystander.DATA, new Call(VERSION, accept()));
      default ->
          new Step(
              Bystander.DATA,
              new Call(
                  Requests.PRODUCE_VERSION, Requests.produce(client, 0, Requests.ACKS_ALL, "job")));
    };
  }

  @Override
  public Result onResponse(@Nullable ApiMessage response) {
    return switch (step) {
      case SHARE_GROUP_HEARTBEAT -> onJoin(response);
      case SHARE_FETCH -> onFetch(response);
      case SHARE_ACKNOWLEDGE -> onAccept(response);
      default -> onProduce(response);
    };
  }

  private Result onJoin(@Nullable ApiMessage response) {
    if (response instanceof ShareGroupHeartbeatResponseData joined
        && joined.assignment() != null
        && !joined.assignment().topicPartitions().isEmpty()) {
      step = ApiKeys.PRODUCE;
    }
    return Result.SETUP;
  }

  private Result onProduce(@Nullable ApiMessage response) {
    if (ResponseErrors.any(response)) {
      return Result.RETRY;
    }
    step = ApiKeys.SHARE_FETCH;
    return Result.SERVED;
  }

  private Result onFetch(@Nullable ApiMessage response) {
    if (!(response instanceof ShareFetchResponseData fetched)
        || fetched.errorCode() != Errors.NONE.code()) {
      sessionEpoch = 0;
      return Result.RETRY;
    }
    acquired =
        fetched.responses().stream()
            .flatMap(topic -> topic.partitions().stream())
            .flatMap(partition -> partition.acquiredRecords().stream())
            .toList();
    step = acquired.isEmpty() ? ApiKeys.SHARE_FETCH : ApiKeys.SHARE_ACKNOWLEDGE;
    return acquired.isEmpty() || hasFailedToAccept ? Result.RETRY : Result.SERVED;
  }

  private Result onAccept(@Nullable ApiMessage response) {
    hasFailedToAccept =
        !(response instanceof ShareAcknowledgeResponseData accepted)
            || accepted.errorCode() != Errors.NONE.code()
            || accepted.responses().iterator().next().partitions().get(0).errorCode()
                != Errors.NONE.code();
    step = hasFailedToAccept ? ApiKeys.SHARE_FETCH : ApiKeys.PRODUCE;
    return hasFailedToAccept ? Result.RETRY : Result.COMMITTED;
  }

  private ShareGroupHeartbeatRequestData join() {
    return new ShareGroupHeartbeatRequestData()
        .setGroupId(GROUP)
        .setMemberId(client.name())
        .setSubscribedTopicNames(List.of(Bystander.TOPIC));
  }

  private ShareFetchRequestData fetch() {
    var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
    topic.partitions().add(new ShareFetchRequestData.FetchPartition());
    var request =
        new ShareFetchRequestData()
            .setGroupId(GROUP)
            .setMemberId(client.name())
            .setShareSessionEpoch(sessionEpoch++)
            .setMaxWaitMs(MAX_WAIT_MS)
            .setMaxRecords(MAX_RECORDS)
            .setBatchSize(MAX_RECORDS);
    request.topics().add(topic);
    return request;
  }

  private ShareAcknowledgeRequestData accept() {
    var partition = new ShareAcknowledgeRequestData.AcknowledgePartition();
    for (AcquiredRecords range : acquired) {
      partition
          .acknowledgementBatches()
          .add(
              new AcknowledgementBatch()
                  .setFirstOffset(range.firstOffset())
                  .setLastOffset(range.lastOffset())
                  .setAcknowledgeTypes(List.of(AcknowledgeType.ACCEPT.id)));
    }
    var topic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topicId);
    topic.partitions().add(partition);
    var request =
        new ShareAcknowledgeRequestData()
            .setGroupId(GROUP)
            .setMemberId(client.name())
            .setShareSessionEpoch(sessionEpoch++);
    request.topics().add(topic);
    return request;
  }
}

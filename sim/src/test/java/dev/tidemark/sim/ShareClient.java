package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.InitializeStateData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** A share consumer that a test drives request by request. */
final class ShareClient {
  static final String GROUP = "g";

  private final ClusterDriver cluster;
  private final String member;
  private final String topic;
  private final SimShard shard;
  private String groupId = GROUP;
  private int bootstrap = 1;
  private int partition;
  private final Map<Integer, PeerConnection> connections = new TreeMap<>();
  private final Map<Integer, Integer> epochs = new TreeMap<>();
  private Consumer<ShareFetchRequestData> shape = request -> {};
  private ShareFetchResponseData last = new ShareFetchResponseData();

  ShareClient(ClusterDriver cluster, String member, String topic) {
    this.cluster = cluster;
    this.member = member;
    this.topic = topic;
    this.shard = cluster.cluster().newMachine(member).newShard("client");
  }

  ShareClient inGroup(String id) {
    groupId = id;
    return this;
  }

  /** Sets the broker that is asked for the group's coordinator. */
  ShareClient bootstrappedAt(int broker) {
    bootstrap = broker;
    return this;
  }

  /** Sets the partition of all later acknowledgements. */
  ShareClient acknowledgingIn(int index) {
    partition = index;
    return this;
  }

  /** Changes all later fetches. */
  ShareClient with(Consumer<ShareFetchRequestData> change) {
    shape = change;
    return this;
  }

  ClusterDriver.Exchange send(int broker, ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    ClusterDriver.Exchange exchange = new ClusterDriver.Exchange(response -> response);
    shard.execute(() ->
        connections
            .computeIfAbsent(
                broker,
                id ->
                    new PeerConnection(
                        new VirtualDialer(shard),
                        shard.timers(),
                        member,
                        cluster.broker(id).host(),
                        ClusterNode.PORT))
            .send(api, api.latestVersion(false), request, 60_000, exchange));
    return exchange;
  }

  <T> T call(int broker, ApiMessage request, Class<T> type) {
    return type.cast(cluster.awaitResult(send(broker, request)));
  }

  /** Repeats a call until its result is as wanted, for at most a virtual minute. */
  <T> T until(Supplier<T> call, Predicate<T> isWanted) {
    T result = call.get();
    for (int i = 0; i < 600 && !isWanted.test(result); i++) {
      cluster.runForMs(100);
      result = call.get();
    }
    assertThat(result).matches(isWanted);
    return result;
  }

  int coordinator(int broker, CoordinatorType type, String key) {
    var request =
        new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of(key));
    return until(
            () -> call(broker, request, FindCoordinatorResponseData.class).coordinators().get(0),
            found -> found.errorCode() == 0)
        .nodeId();
  }

  /** Calls the group's coordinator, which {@code broker} names. */
  <T> T callGroup(int broker, ApiMessage request, Class<T> type) {
    return call(coordinator(broker, CoordinatorType.GROUP, groupId), request, type);
  }

  ShareGroupHeartbeatResponseData heartbeat(int epoch) {
    return callGroup(bootstrap, heartbeatRequest(epoch), ShareGroupHeartbeatResponseData.class);
  }

  ShareGroupHeartbeatRequestData heartbeatRequest(int epoch) {
    return new ShareGroupHeartbeatRequestData()
        .setGroupId(groupId)
        .setMemberId(member)
        .setMemberEpoch(epoch)
        .setSubscribedTopicNames(List.of(topic));
  }

  ShareClient join() {
    until(
        () -> heartbeat(0),
        joined -> joined.assignment() != null && !joined.assignment().topicPartitions().isEmpty());
    return this;
  }

  /** Leaves the group and drops all connections. */
  void leave() {
    assertThat(heartbeat(-1).errorCode()).isZero();
    crash();
  }

  void crash() {
    shard.execute(() -> {
      connections.values().forEach(PeerConnection::close);
      connections.clear();
    });
    epochs.clear();
    cluster.runForMs(200);
  }

  ClusterDriver.Exchange startFetch(int broker) {
    int epoch = epochs.merge(broker, 1, Integer::sum) - 1;
    var request =
        new ShareFetchRequestData()
            .setGroupId(groupId)
            .setMemberId(member)
            .setShareSessionEpoch(epoch)
            .setMaxWaitMs(500)
            .setMinBytes(1)
            .setMaxRecords(500)
            .setBatchSize(500);
    var wanted = new ShareFetchRequestData.FetchTopic().setTopicId(cluster.topicId(topic));
    int count =
        cluster.broker(broker).insight().applied().topics().getTopic(topic).partitions().size();
    for (int i = 0; i < count; i++) {
      wanted.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(i));
    }
    request.topics().add(wanted);
    shape.accept(request);
    return send(broker, request);
  }

  /** The acquired ranges as {@code first-last#count}, and any errors. */
  List<String> fetch(int broker) {
    return acquired(startFetch(broker));
  }

  List<String> acquired(ClusterDriver.Exchange fetch) {
    last = (ShareFetchResponseData) cluster.awaitResult(fetch);
    List<String> all = new ArrayList<>();
    if (last.errorCode() != 0) {
      all.add(Errors.forCode(last.errorCode()).name());
    }
    for (var data : partitions()) {
      data.acquiredRecords()
          .forEach(one ->
              all.add(one.firstOffset() + "-" + one.lastOffset() + "#" + one.deliveryCount()));
      if (data.errorCode() != 0) {
        all.add(Errors.forCode(data.errorCode()).name());
      }
    }
    return all;
  }

  /** The partitions of the latest fetch. */
  List<ShareFetchResponseData.PartitionData> partitions() {
    return last.responses().stream().flatMap(one -> one.partitions().stream()).toList();
  }

  ClusterDriver.Exchange startAcknowledging(
      int broker, long first, long lastOffset, AcknowledgeType type) {
    var request =
        new ShareAcknowledgeRequestData()
            .setGroupId(groupId)
            .setMemberId(member)
            .setShareSessionEpoch(epochs.merge(broker, 1, Integer::sum) - 1)
            .setIsRenewAck(type == AcknowledgeType.RENEW);
    var acks =
        new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(cluster.topicId(topic));
    acks.partitions()
        .add(
            new ShareAcknowledgeRequestData.AcknowledgePartition()
                .setPartitionIndex(partition)
                .setAcknowledgementBatches(
                    List.of(
                        new ShareAcknowledgeRequestData.AcknowledgementBatch()
                            .setFirstOffset(first)
                            .setLastOffset(lastOffset)
                            .setAcknowledgeTypes(List.of(type.id)))));
    request.topics().add(acks);
    return send(broker, request);
  }

  Errors acknowledge(int broker, long first, long lastOffset, AcknowledgeType type) {
    return errorOf(startAcknowledging(broker, first, lastOffset, type));
  }

  Errors errorOf(ClusterDriver.Exchange acknowledgement) {
    var response = (ShareAcknowledgeResponseData) cluster.awaitResult(acknowledgement);
    return Errors.forCode(
        response.errorCode() != 0
            ? response.errorCode()
            : response.responses().iterator().next().partitions().get(0).errorCode());
  }

  /** The stored start offset and the lag of partition 0, or nothing if the group has no state. */
  List<Long> progress(int broker) {
    var request =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(groupId)
                        .setTopics(null)));
    return until(
            () ->
                callGroup(broker, request, DescribeShareGroupOffsetsResponseData.class)
                    .groups()
                    .get(0),
            group -> group.errorCode() == 0)
        .topics()
        .stream()
        .flatMap(one -> one.partitions().stream())
        .filter(one -> one.partitionIndex() == 0)
        .flatMap(one -> Stream.of(one.startOffset(), one.lag()))
        .toList();
  }

  Errors reset(long offset) {
    var response =
        callGroup(bootstrap, resetRequest(offset), AlterShareGroupOffsetsResponseData.class);
    return Errors.forCode(
        response.errorCode() != 0
            ? response.errorCode()
            : response.responses().iterator().next().partitions().get(0).errorCode());
  }

  AlterShareGroupOffsetsRequestData resetRequest(long offset) {
    var request = new AlterShareGroupOffsetsRequestData().setGroupId(groupId);
    request
        .topics()
        .add(
            new AlterShareGroupOffsetsRequestTopic()
                .setTopicName(topic)
                .setPartitions(
                    List.of(new AlterShareGroupOffsetsRequestPartition().setStartOffset(offset))));
    return request;
  }

  void deleteRecordsBelow(long offset) {
    call(
        1,
        new DeleteRecordsRequestData()
            .setTimeoutMs(1_000)
            .setTopics(
                List.of(
                    new DeleteRecordsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new DeleteRecordsPartition().setOffset(offset))))),
        DeleteRecordsResponseData.class);
  }

  /** Sends broker 1 the request that has initialized the group's current state, as a late copy. */
  void repeatInitialization(long startOffset) {
    Uuid id = cluster.topicId(topic);
    var summary =
        new ReadShareGroupStateSummaryRequestData()
            .setGroupId(groupId)
            .setTopics(
                List.of(
                    new ReadStateSummaryData()
                        .setTopicId(id)
                        .setPartitions(
                            List.of(new ReadShareGroupStateSummaryRequestData.PartitionData()))));
    int epoch =
        call(1, summary, ReadShareGroupStateSummaryResponseData.class)
            .results()
            .get(0)
            .partitions()
            .get(0)
            .stateEpoch();
    call(
        1,
        new InitializeShareGroupStateRequestData()
            .setGroupId(groupId)
            .setTopics(
                List.of(
                    new InitializeStateData()
                        .setTopicId(id)
                        .setPartitions(
                            List.of(
                                new InitializeShareGroupStateRequestData.PartitionData()
                                    .setStateEpoch(epoch)
                                    .setStartOffset(startOffset))))),
        InitializeShareGroupStateResponseData.class);
  }
}

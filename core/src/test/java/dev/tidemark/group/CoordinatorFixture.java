package dev.tidemark.group;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.share.GroupShareState;
import dev.tidemark.virtual.FakeShard;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataProvenance;

/** Broker 1's group coordinator with one offsets partition, whose leader a test chooses. */
final class CoordinatorFixture {
  static final String QUEUE = "group events";
  private static final Uuid OFFSETS_ID = new Uuid(1, 1);

  /** Room for a few groups. */
  private static final long HEAP_BYTES = 8_000;

  final FakeShard shard = new FakeShard();
  final MemoryOffsetsPartition partition = new MemoryOffsetsPartition(shard);
  private final MetadataView view = new MetadataView();
  final GroupCoordination groups;

  private GroupCoordination create(Map<String, String> configs, long heapBytes) {
    return new GroupCoordination(
        partition,
        view,
        shard,
        1,
        configs,
        topic -> 1 << 20,
        heapBytes,
        Optional.empty(),
        coordination ->
            new GroupShareState(
                shard,
                view,
                coordination,
                new BackgroundStart<>(
                    shard,
                    () -> {
                      throw new AssertionError("no share groups");
                    },
                    started -> {})));
  }

  /** Creates the topics t0, t1 and so on, with one partition each. */
  CoordinatorFixture(int topics) {
    this(topics, Map.of(), HEAP_BYTES);
  }

  CoordinatorFixture(int topics, Map<String, String> configs, long heapBytes) {
    groups = create(configs, heapBytes);
    view.addListener(groups);
    publish(delta -> {
      addTopic(delta, Topic.GROUP_METADATA_TOPIC_NAME, OFFSETS_ID);
      for (int i = 0; i < topics; i++) {
        addTopic(delta, "t" + i, new Uuid(2, i));
      }
    });
    groups.whenStarted(() -> {});
    shard.runAll();
  }

  private static void addTopic(MetadataDelta delta, String name, Uuid id) {
    delta.replay(new TopicRecord().setName(name).setTopicId(id));
    addPartition(delta, id, 0);
  }

  /** Adds a partition to t0, without running any event. */
  void addPartition(int index) {
    publish(delta -> addPartition(delta, new Uuid(2, 0), index));
  }

  private static void addPartition(MetadataDelta delta, Uuid id, int index) {
    delta.replay(
        new PartitionRecord()
            .setTopicId(id)
            .setPartitionId(index)
            .setReplicas(List.of(1, 2))
            .setIsr(List.of(1, 2))
            .setLeader(1)
            .setLeaderEpoch(0));
  }

  private void publish(Consumer<MetadataDelta> change) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(view.image()).build();
    change.accept(delta);
    view.publish(delta, delta.apply(MetadataProvenance.EMPTY));
  }

  /** Changes the leader of the offsets partition, without running any event. */
  void elect(int leader) {
    var change = new PartitionChangeRecord().setTopicId(OFFSETS_ID).setPartitionId(0);
    publish(delta -> delta.replay(change.setLeader(leader)));
  }

  /** Replaces the offsets topic with an empty one, in a single metadata update. */
  void recreateOffsetsTopic() {
    partition.clear();
    publish(delta -> {
      delta.replay(new RemoveTopicRecord().setTopicId(OFFSETS_ID));
      addTopic(delta, Topic.GROUP_METADATA_TOPIC_NAME, new Uuid(3, 3));
    });
    shard.runAll();
  }

  /** Commits an offset of t0 for the group "g". Returns null if there is no response. */
  Errors commit(long offset) {
    return commit("g", offset);
  }

  Errors commit(String group, long offset) {
    return commit(group, 0, offset);
  }

  Errors commit(String group, int index, long offset) {
    var topic =
        new OffsetCommitRequestTopic()
            .setName("t0")
            .setPartitions(
                List.of(
                    new OffsetCommitRequestPartition()
                        .setPartitionIndex(index)
                        .setCommittedOffset(offset)));
    var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
    var error =
        groups
            .coordinator()
            .commitOffsets(context(ApiKeys.OFFSET_COMMIT), request, BufferSupplier.NO_CACHING)
            .thenApply(done -> done.topics().get(0).partitions().get(0).errorCode());
    shard.runAll();
    return error.thenApply(Errors::forCode).getNow(null);
  }

  /** Starts to join a consumer group with a subscription to these topics. */
  CompletableFuture<ConsumerGroupHeartbeatResponseData> join(String group, List<String> topics) {
    return groups.joinConsumerGroup(
        context(ApiKeys.CONSUMER_GROUP_HEARTBEAT),
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId("m")
            .setRebalanceTimeoutMs(10_000)
            .setSubscribedTopicNames(topics)
            .setTopicPartitions(List.of()));
  }

  /** Starts to fetch all offsets of the group "g". */
  CompletableFuture<OffsetFetchResponseGroup> fetch() {
    var all = new OffsetFetchRequestGroup().setGroupId("g").setTopics(null);
    return groups.coordinator().fetchOffsets(context(ApiKeys.OFFSET_FETCH), all, false);
  }

  /** What a consumer of the group is told about the first partitions of t0. */
  List<Long> offsets(String group, int partitions) {
    var topic =
        new OffsetFetchRequestTopics()
            .setName("t0")
            .setPartitionIndexes(IntStream.range(0, partitions).boxed().toList());
    var request = new OffsetFetchRequestGroup().setGroupId(group).setTopics(List.of(topic));
    var response = groups.fetchOffsets(context(ApiKeys.OFFSET_FETCH), request, false);
    shard.runAll();
    return response.getNow(null).topics().getFirst().partitions().stream()
        .map(one -> one.committedOffset())
        .toList();
  }

  static RequestContext context(ApiKeys api) {
    return new RequestContext(
        new RequestHeader(api, api.latestVersion(), "client", 0),
        "connection",
        InetAddress.getLoopbackAddress(),
        KafkaPrincipal.ANONYMOUS,
        ListenerName.forSecurityProtocol(SecurityProtocol.PLAINTEXT),
        SecurityProtocol.PLAINTEXT,
        ClientInformation.EMPTY,
        false);
  }
}

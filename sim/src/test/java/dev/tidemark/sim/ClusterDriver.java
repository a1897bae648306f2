package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A test's client and operator for single-partition topics on a {@link SimulatedCluster} of brokers
 * 1 to n and one controller.
 */
final class ClusterDriver {
  /** A flush.messages that opts out of syncing. */
  static final String UNSYNCED = String.valueOf(Long.MAX_VALUE);

  static final long CHECKPOINT_INTERVAL_MS = 5_000;

  private static final Map<String, String> DEFAULTS =
      Map.of(
          "replica.lag.time.max.ms",
          "5000",
          "replica.high.watermark.checkpoint.interval.ms",
          String.valueOf(CHECKPOINT_INTERVAL_MS),
          "tidemark.lost.tail.max.bytes",
          "1048576",
          "tidemark.fencing.fast",
          "off",
          "auto.leader.rebalance.enable",
          "false");
  private static final long WALL_MS = 1_700_000_000_000L;
  private static final long LIMIT_MS = 60_000;

  private final SimulatedCluster cluster;
  private final ClusterNode controller;
  private final SimShard client;
  private final Map<Integer, PeerConnection> connections = new TreeMap<>();
  private String clientId = "client";

  ClusterDriver(long seed, int count) throws IOException {
    this(seed, count, Map.of());
  }

  ClusterDriver(long seed, int count, Map<String, String> settings) throws IOException {
    this(new SimulatedCluster(seed, null), count, settings);
  }

  private ClusterDriver(SimulatedCluster empty, int count, Map<String, String> settings)
      throws IOException {
    List<String> roles = new ArrayList<>(Collections.nCopies(count, "broker"));
    roles.add("controller");
    List<Map<String, String>> configs = new ArrayList<>();
    for (int id = 1; id <= roles.size(); id++) {
      Map<String, String> config = new TreeMap<>(DEFAULTS);
      config.putAll(settings);
      config.put("broker.rack", "rack-" + id);
      configs.add(config);
    }
    cluster = empty.formatted(roles, configs).startAll();
    controller = cluster.node(roles.size());
    client = cluster.newMachine("driver").newShard("client");
  }

  /** Starts a second cluster in the same network. */
  ClusterDriver second(int count, Map<String, String> settings) throws IOException {
    return new ClusterDriver(cluster.second(), count, settings);
  }

  SimulatedCluster cluster() {
    return cluster;
  }

  List<String> heldFrames() {
    return cluster.network.heldFrames().since(Long.MAX_VALUE);
  }

  long traceHash() {
    return cluster.scheduler.trace().hash();
  }

  void await(BooleanSupplier condition) {
    cluster.await("the condition", condition);
  }

  /** Waits until a broker has applied the controller's committed metadata. */
  void awaitMetadata(int id) {
    long offset = controller.insight().committed().offset();
    await(() -> broker(id).insight().applied().offset() >= offset);
  }

  void runForMs(long ms) {
    cluster.scheduler.runForMs(ms);
  }

  ClusterNode broker(int id) {
    return cluster.node(id);
  }

  ReplicationSnapshot snapshot(int id) {
    return Snapshots.of(cluster, id);
  }

  DiskFaults faults(int id) {
    return broker(id).machine().disk().faults();
  }

  /** A broker's role in partition 0; null if it has none or is down. */
  @Nullable PartitionReplica role(int id, String topic) {
    NodeInsight insight = broker(id).insight();
    return insight == null ? null : insight.replica(topic, 0);
  }

  boolean hasDirectory(int id, String topic) {
    try {
      return broker(id).metadataLogDir().exists(topic + "-0");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Delays a broker's next access to a partition's directory. The result reports whether that
   * access has started.
   */
  BooleanSupplier delayNextAccess(int id, String topic, long delayMs) {
    return delayNextAccess(id, topic, delayMs, false);
  }

  /** Delays the next access, and fails it and all later ones. */
  void failAfterDelay(int id, String topic, long delayMs) {
    var _ = delayNextAccess(id, topic, delayMs, true);
  }

  private BooleanSupplier delayNextAccess(int id, String topic, long delayMs, boolean fails) {
    AtomicBoolean begun = new AtomicBoolean();
    broker(id)
        .machine()
        .denyAccess(path -> {
          if (path.endsWith("/" + topic + "-0") && !begun.getAndSet(true)) {
            cluster.scheduler.spend(delayMs * 1_000_000);
          }
          return fails && path.contains("/" + topic + "-0");
        });
    return begun::get;
  }

  /** Delays each of a broker's accesses to the files of a partition. */
  void delayEachAccess(int id, String topic, long delayMs) {
    broker(id)
        .machine()
        .denyAccess(path -> {
          if (path.contains("/" + topic + "-0")) {
            cluster.scheduler.spend(delayMs * 1_000_000);
          }
          return false;
        });
  }

  /** Makes each sync on a broker's disk take this long per byte written. */
  void slowDown(int id, long nsPerByte) {
    faults(id).syncCost(bytes -> cluster.scheduler.spend(bytes * nsPerByte));
  }

  long nowMs() {
    return cluster.scheduler.nowNs() / 1_000_000;
  }

  /** Blocks all traffic between two brokers until {@link #heal}. */
  void cut(int one, int other) {
    cluster.network.cut(broker(one).host(), broker(other).host());
  }

  void heal() {
    cluster.network.heal();
  }

  boolean isUnfenced(int id) {
    var registration = controller.insight().committed().cluster().broker(id);
    return broker(id).isReady() && registration != null && !registration.fenced();
  }

  // --- topics ---

  /**
   * Creates a topic with one partition on these replicas; {@code configs} are alternating keys and
   * values.
   */
  void create(String topic, List<Integer> replicas, String... configs) {
    create(topic, 1, replicas, configs);
  }

  /** Creates a topic whose partitions all have these replicas. */
  void create(String topic, int partitions, List<Integer> replicas, String... configs) {
    requestTopic(topic, partitions, replicas, configs);
    await(() -> replicas.stream().allMatch(id -> role(id, topic) != null));
  }

  /** Creates a topic without waiting for its replicas. */
  void requestTopic(String topic, int partitions, List<Integer> replicas, String... configs) {
    Map<String, String> values = new LinkedHashMap<>();
    for (int i = 0; i < configs.length; i += 2) {
      values.put(configs[i], configs[i + 1]);
    }
    var request =
        AdminRequests.createTopic(topic, Collections.nCopies(partitions, replicas), values);
    assertThat(AdminErrors.first(callController(request))).isEqualTo(Errors.NONE);
  }

  /** Restarts a broker with the second log directory {@code /other}. */
  void addLogDirectory(int id, SeededRandomness randomness) throws IOException {
    ClusterNode node = broker(id);
    node.stop();
    await(node::isStopped);
    node.setLogDirs(List.of("data", "other"), List.of());
    LogDirectories.format(
        node.logDirectories(),
        ClusterNode.CLUSTER,
        id,
        new InitialVoters.Unknown(),
        randomness,
        node.machine().clock());
    node.start();
  }

  /** Starts moving a broker's replica of partition 0 to a log directory. */
  void move(int id, String topic, String logDir) {
    var request = AdminRequests.moveReplica(topic, 0, logDir);
    var _ = send(id, ApiKeys.ALTER_REPLICA_LOG_DIRS, (short) 2, request, response -> response);
  }

  /** Reassigns partition 0 to these replicas. */
  void reassign(String topic, List<Integer> replicas) {
    var request = AdminRequests.reassign(topic, 0, replicas);
    assertThat(AdminErrors.first(callController(request))).isEqualTo(Errors.NONE);
  }

  /** Elects the preferred leader of partition 0. */
  void elect(String topic) {
    var request = AdminRequests.elect(false, topic, 0).setTimeoutMs(10_000);
    assertThat(((ElectLeadersResponseData) callController(request)).errorCode()).isZero();
  }

  /** Elects the best log among the running replicas of partition 0, if it has no leader. */
  void electUncleanly(String topic) {
    var request = AdminRequests.elect(true, topic, 0).setTimeoutMs(10_000);
    assertThat(((ElectLeadersResponseData) callController(request)).errorCode()).isZero();
  }

  /** Deletes a topic. Its files are deleted later. */
  void delete(String topic) {
    var request = AdminRequests.deleteTopics(List.of(topic), 6);
    assertThat(AdminErrors.first(callController(request))).isEqualTo(Errors.NONE);
  }

  /**
   * Sets a topic config, or a cluster-wide broker config if the name is empty. A null value deletes
   * it.
   *
   * @return the error
   */
  Errors configure(ConfigResource.Type type, String name, String key, @Nullable String value) {
    return AdminErrors.first(callController(AdminRequests.alterConfig(type, name, key, value)));
  }

  /** Raises or lowers the finalized level of a feature. */
  Errors setFeature(String feature, int level) {
    boolean lowers =
        level < controller.insight().committed().features().finalizedVersions().get(feature);
    UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
    request
        .featureUpdates()
        .add(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel((short) level)
                .setUpgradeType(
                    (lowers ? UpgradeType.SAFE_DOWNGRADE : UpgradeType.UPGRADE).code()));
    return Errors.forCode(((UpdateFeaturesResponseData) callController(request)).errorCode());
  }

  ApiMessage callController(ApiMessage request) {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    SimulatedCluster.Sent sent =
        cluster.send(
            controller.id(), ClusterNode.CONTROLLER_PORT, api, api.latestVersion(), request);
    await(() -> !sent.isPending());
    return Objects.requireNonNull(sent.response(), "no response to " + api);
  }

  /** The controller's state of partition 0. */
  PartitionRegistration state(String topic) {
    return Objects.requireNonNull(controller.insight().committed().topics().getTopic(topic))
        .partitions()
        .get(0);
  }

  Uuid topicId(String topic) {
    ClusterNode node = controller.isRunning() ? controller : broker(1);
    return Objects.requireNonNull(node.insight().committed().topics().getTopic(topic)).id();
  }

  List<Integer> isr(String topic) {
    List<Integer> isr = new ArrayList<>();
    for (int id : state(topic).isr) {
      isr.add(id);
    }
    return isr;
  }

  PartitionLeader leader(int id, String topic) {
    return (PartitionLeader) Objects.requireNonNull(role(id, topic));
  }

  boolean leads(int id, String topic) {
    return role(id, topic) instanceof PartitionLeader;
  }

  boolean follows(int id, String topic, int leader) {
    return role(id, topic) instanceof PartitionFollower follower && follower.leaderId() == leader;
  }

  long highWatermark(int id, String topic) {
    return Objects.requireNonNull(role(id, topic)).highWatermark();
  }

  long endOffset(int id, String topic) {
    return Objects.requireNonNull(role(id, topic)).log().logEndOffset();
  }

  // --- a client ---

  /** A request and its eventual result. */
  static final class Exchange implements PeerConnection.ResponseHandler {
    private final List<Object> answers = new ArrayList<>();
    private final Function<ApiMessage, Object> take;

    Exchange(Function<ApiMessage, Object> take) {
      this.take = take;
    }

    @Override
    public void onResponse(ApiMessage response) {
      answers.add(take.apply(response));
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      answers.add(failure);
    }

    boolean isDone() {
      return !answers.isEmpty();
    }

    @Nullable Object awaitResult() {
      return answers.get(0);
    }
  }

  /** Sends a request; {@code take} reads the response while its buffer is valid. */
  Exchange send(
      int broker,
      ApiKeys api,
      short version,
      ApiMessage request,
      Function<ApiMessage, Object> take) {
    Exchange exchange = new Exchange(take);
    client.execute(() ->
        connections
            .computeIfAbsent(
                broker,
                id ->
                    new PeerConnection(
                        new VirtualDialer(client),
                        client.timers(),
                        clientId,
                        broker(id).host(),
                        ClusterNode.PORT))
            .send(api, version, request, LIMIT_MS, exchange));
    return exchange;
  }

  /** Sets the client id of the connections that are opened from now on. */
  void setClientId(String id) {
    clientId = id;
  }

  /** Closes the client's connection to a broker, even with requests in flight. */
  void disconnect(int broker) {
    client.execute(() -> Objects.requireNonNull(connections.remove(broker)).close());
  }

  void disconnectAll() {
    List.copyOf(connections.keySet()).forEach(this::disconnect);
  }

  @Nullable Object awaitResult(Exchange exchange) {
    await(exchange::isDone);
    return exchange.awaitResult();
  }

  /** Builds a request for partition 0, by the topic's name. */
  static ProduceRequestData produceRequest(
      String topic, int acks, int timeoutMs, String... values) {
    SimpleRecord[] records = new SimpleRecord[values.length];
    for (int i = 0; i < values.length; i++) {
      records[i] = new SimpleRecord(WALL_MS, values[i].getBytes(StandardCharsets.UTF_8));
    }
    return produceRequest(
        topic, acks, timeoutMs, MemoryRecords.withRecords(Compression.NONE, records));
  }

  static ProduceRequestData produceRequest(
      String topic, int acks, int timeoutMs, MemoryRecords records) {
    ProduceRequestData data =
        new ProduceRequestData().setAcks((short) acks).setTimeoutMs(timeoutMs);
    data.topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(
                        new ProduceRequestData.PartitionProduceData()
                            .setIndex(0)
                            .setRecords(records))));
    return data;
  }

  /** Writes values to partition 0 at a broker. The result is the error code. */
  Exchange produce(int broker, String topic, int acks, int timeoutMs, String... values) {
    return produce(broker, produceRequest(topic, acks, timeoutMs, values));
  }

  Exchange produce(int broker, ProduceRequestData request) {
    return send(
        broker,
        ApiKeys.PRODUCE,
        (short) 9,
        request,
        response -> {
          PartitionProduceResponse part =
              ((ProduceResponseData) response)
                  .responses()
                  .iterator()
                  .next()
                  .partitionResponses()
                  .get(0);
          return Errors.forCode(part.errorCode());
        });
  }

  /** Writes with acks=all and waits for the response. */
  @Nullable Object produceAll(int broker, String topic, String... values) {
    return awaitResult(produce(broker, topic, -1, 5_000, values));
  }

  @Nullable Object produceAll(int broker, String topic, MemoryRecords records) {
    return awaitResult(produce(broker, produceRequest(topic, -1, 20_000, records)));
  }

  /** Writes an idempotent producer's next value with acks=all and waits for the response. */
  @Nullable Object produceNext(int broker, String topic, int sequence, String value) {
    SimpleRecord record = new SimpleRecord(WALL_MS, value.getBytes(StandardCharsets.UTF_8));
    MemoryRecords records =
        MemoryRecords.withIdempotentRecords(Compression.NONE, 9, (short) 0, sequence, record);
    return awaitResult(produce(broker, produceRequest(topic, -1, 5_000, records)));
  }

  /** The result of a fetch of partition 0. */
  record Fetched(Errors error, long highWatermark, int preferredReplica, List<String> values) {}

  Exchange fetch(int broker, String topic, long offset, int maxWaitMs, String rack) {
    FetchRequestData data =
        new FetchRequestData()
            .setReplicaId(-1)
            .setMaxBytes(1 << 20)
            .setMinBytes(1)
            .setMaxWaitMs(maxWaitMs)
            .setRackId(rack)
            .setSessionEpoch(-1);
    data.topics()
        .add(
            new FetchRequestData.FetchTopic()
                .setTopic(topic)
                .setPartitions(
                    List.of(
                        new FetchRequestData.FetchPartition()
                            .setPartition(0)
                            .setFetchOffset(offset)
                            .setPartitionMaxBytes(1 << 20))));
    return send(
        broker, ApiKeys.FETCH, (short) 12, data, response -> fetched((FetchResponseData) response));
  }

  private static Fetched fetched(FetchResponseData response) {
    FetchResponseData.PartitionData part = response.responses().get(0).partitions().get(0);
    List<String> values = new ArrayList<>();
    if (part.records() != null) {
      for (Record record : ((MemoryRecords) part.records()).records()) {
        values.add(StandardCharsets.UTF_8.decode(record.value()).toString());
      }
    }
    return new Fetched(
        Errors.forCode(part.errorCode()),
        part.highWatermark(),
        part.preferredReadReplica(),
        values);
  }

  /** All values that can be read at a broker, which must lead or follow. */
  List<String> read(int broker, String topic) {
    List<String> all = new ArrayList<>();
    while (true) {
      Fetched part = (Fetched) awaitResult(fetch(broker, topic, all.size(), 0, ""));
      if (part.error() != Errors.NONE) {
        throw new AssertionError("fetch from " + broker + ": " + part);
      }
      if (part.values().isEmpty()) {
        return all;
      }
      all.addAll(part.values());
    }
  }

  /** Sends ListOffsets and returns the offset or the error. */
  @Nullable Object offset(int broker, String topic, long timestamp) {
    ListOffsetsRequestData data = new ListOffsetsRequestData().setReplicaId(-1);
    data.topics()
        .add(
            new ListOffsetsRequestData.ListOffsetsTopic()
                .setName(topic)
                .setPartitions(
                    List.of(
                        new ListOffsetsRequestData.ListOffsetsPartition()
                            .setPartitionIndex(0)
                            .setTimestamp(timestamp))));
    return awaitResult(
        send(
            broker,
            ApiKeys.LIST_OFFSETS,
            (short) 7,
            data,
            response -> {
              var part = ((ListOffsetsResponseData) response).topics().get(0).partitions().get(0);
              Errors error = Errors.forCode(part.errorCode());
              return error == Errors.NONE ? (Object) part.offset() : error;
            }));
  }
}

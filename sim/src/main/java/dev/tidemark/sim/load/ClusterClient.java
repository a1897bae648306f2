package dev.tidemark.sim.load;

import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.virtual.Departure;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A client's machine: a connection to each node, and what it knows of who leads. All of it happens
 * on the machine's one shard.
 */
final class ClusterClient {
  static final long TIMEOUT_MS = 3_000;
  static final long RETRY_MS = 20;

  /** So long after a request without an answer its connection is closed. */
  private static final long UNANSWERED_MS = 500;

  /** Between two questions for metadata. */
  private static final long REFRESH_NS = 50_000_000;

  private static final short METADATA_VERSION = 12;
  private static final int PORT = ClusterNode.PORT;

  private final SimNode machine;
  private final SimShard shard;
  private final VirtualNetwork network;
  private final String name;
  private final String topic;
  private final List<ClusterNode> nodes;
  private final SeededRandomness randomness;
  private final Map<Integer, PeerConnection> connections = new TreeMap<>();
  private final Map<Integer, Leader> leaders = new TreeMap<>();
  private Uuid topicId = Uuid.ZERO_UUID;
  private boolean refreshing;
  private long refreshAtNs;

  /** Who leads a partition, as far as is known. */
  private record Leader(int nodeId, int epoch) {}

  ClusterClient(SimulatedCluster cluster, String name, String topic) {
    this.machine = cluster.newMachine(name);
    this.shard = machine.newShard("client");
    this.name = name;
    this.topic = topic;
    this.nodes = cluster.brokers();
    this.network = cluster.network;
    this.randomness = cluster.randomness("client " + name);
  }

  SeededRandomness randomness() {
    return randomness;
  }

  String name() {
    return name;
  }

  String topic() {
    return topic;
  }

  /** Zero until a leader is known. */
  Uuid topicId() {
    return topicId;
  }

  void setClockAhead(int ms) {
    machine.clock().setWallOffsetMs(ms);
  }

  long wallMs() {
    return shard.clock().wallMs();
  }

  long nowNs() {
    return shard.clock().monotonicNs();
  }

  List<ClusterNode> nodes() {
    return nodes;
  }

  void execute(Runnable event) {
    shard.execute(event);
  }

  void after(long delayMs, Runnable event) {
    var unused = shard.timers().schedule(delayMs, event);
  }

  /** The node that leads a partition; null if none is known. */
  @Nullable Integer leaderOf(int partition) {
    Leader leader = leaders.get(partition);
    return leader == null ? null : leader.nodeId;
  }

  /** The epoch of the leader that is known; -1 if none is. */
  int epochOf(int partition) {
    Leader leader = leaders.get(partition);
    return leader == null ? -1 : leader.epoch;
  }

  /** One of the stable versions of an API. */
  int anyVersion(ApiKeys api) {
    return api.oldestVersion()
        + randomness.nextInt(1 + api.latestVersion(false) - api.oldestVersion());
  }

  <T> T pick(List<T> choices) {
    return choices.get(randomness.nextInt(choices.size()));
  }

  int anyNode() {
    return nodes.get(randomness.nextInt(nodes.size())).id();
  }

  /**
   * Sends a request to a node.
   *
   * @param then gets the answer, or null if none came
   */
  void call(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    call(nodeId, api, version, request, TIMEOUT_MS, then);
  }

  /** The same with a time of its own. */
  void call(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    send(
        connections.computeIfAbsent(nodeId, this::connect), api, version, request, timeoutMs, then);
  }

  /** The same over a connection of its own, which ends with the call. */
  void callApart(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    sendAndClose(connect(nodeId), api, version, request, timeoutMs, then);
  }

  /** Sends a request to a node's controller listener, over a connection of its own. */
  void callController(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    sendAndClose(
        connect(nodeId, ClusterNode.CONTROLLER_PORT), api, version, request, TIMEOUT_MS, then);
  }

  private static void sendAndClose(
      PeerConnection peer,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    send(
        peer,
        api,
        version,
        request,
        timeoutMs,
        answer -> {
          peer.close();
          then.accept(answer);
        });
  }

  private static void send(
      PeerConnection peer,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    peer.send(
        api,
        (short) version,
        request,
        timeoutMs,
        new PeerConnection.Answer() {
          @Override
          public void onResponse(ApiMessage response) {
            then.accept(response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            then.accept(null);
          }
        });
  }

  /** Sends a request that is not answered, over a connection of its own. */
  void sendOnly(int nodeId, ApiKeys api, int version, ApiMessage request) {
    callApart(nodeId, api, version, request, UNANSWERED_MS, none -> {});
  }

  /**
   * The answer that is being looked at is one that only a leader under its lease may send.
   *
   * @return when it left the node
   */
  long requireLease(int nodeId, PartitionHistory history) {
    Departure departure = network.departure();
    if (!departure.underLease()) {
      history.violation(
          "%s: node %d answered %s as the leader at %,d ns, when its lease had ended"
              .formatted(Invariant.ANSWER_UNDER_LEASE.word(), nodeId, name, departure.atNs()));
    }
    return departure.atNs();
  }

  private PeerConnection connect(int nodeId) {
    return connect(nodeId, PORT);
  }

  private PeerConnection connect(int nodeId, int port) {
    return new PeerConnection(new VirtualDialer(shard), shard.timers(), name, "n" + nodeId, port);
  }

  /** Asks a node who leads; one question is under way at a time. */
  void refresh() {
    if (refreshing || nowNs() < refreshAtNs) {
      return;
    }
    refreshAtNs = nowNs() + REFRESH_NS;
    refreshing = true;
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(topic));
    call(anyNode(), ApiKeys.METADATA, METADATA_VERSION, request, this::onMetadata);
  }

  private void onMetadata(@Nullable ApiMessage answer) {
    refreshing = false;
    if (answer == null) {
      return;
    }
    var told = ((MetadataResponseData) answer).topics().find(topic);
    if (told == null || told.errorCode() != Errors.NONE.code()) {
      return;
    }
    topicId = told.topicId();
    for (var one : told.partitions()) {
      Leader known = leaders.get(one.partitionIndex());
      if (one.leaderId() < 0) {
        leaders.remove(one.partitionIndex());
      } else if (known == null || known.epoch <= one.leaderEpoch()) {
        leaders.put(one.partitionIndex(), new Leader(one.leaderId(), one.leaderEpoch()));
      }
    }
  }
}

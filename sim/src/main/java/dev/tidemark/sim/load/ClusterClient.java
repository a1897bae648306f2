package dev.tidemark.sim.load;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.LeaderTerms;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.fault.EventExceptions;
import dev.tidemark.virtual.Departure;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A client's machine, with a connection to each node and cached leader metadata. Everything runs on
 * the machine's one shard.
 */
final class ClusterClient {
  static final long TIMEOUT_MS = 3_000;
  static final long RETRY_MS = 20;

  /** How long the connection of a request that expects no response stays open. */
  private static final long NO_RESPONSE_CLOSE_MS = 500;

  /** The minimum interval between Metadata requests. */
  private static final long REFRESH_NS = 50_000_000;

  /** After this long another node is asked, so that one stalled node does not idle all clients. */
  private static final long SILENT_NODE_NS = 200_000_000;

  private static final short METADATA_VERSION = 12;
  private static final int PORT = ClusterNode.PORT;

  private final SimulatedCluster cluster;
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
  private long refreshAtNs;
  private long requestSentNs; // of the response being handled

  private Set<Errors> expected = Set.of();

  private record Leader(int nodeId, int epoch) {}

  ClusterClient(SimulatedCluster cluster, String name, String topic) {
    this.cluster = cluster;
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

  /** The topic's id; zero until a Metadata response has provided it. */
  Uuid topicId() {
    return topicId;
  }

  /** Declares the errors that later requests may get besides those in {@link ResponseErrors}. */
  void expect(Set<Errors> errors) {
    expected = errors;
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
    var _ = shard.timers().schedule(delayMs, event);
  }

  /** The leader of a partition; null if unknown. */
  @Nullable Integer leaderOf(int partition) {
    Leader leader = leaders.get(partition);
    return leader == null ? null : leader.nodeId;
  }

  /** The leader epoch of a partition; -1 if the leader is unknown. */
  int epochOf(int partition) {
    Leader leader = leaders.get(partition);
    return leader == null ? -1 : leader.epoch;
  }

  /** Draws one of the stable versions of an API. */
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
   * @param then receives the response, or null if none arrived
   */
  void call(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    call(nodeId, api, version, request, TIMEOUT_MS, then);
  }

  /** Sends a request to a node, with a custom timeout. */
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

  /** Sends a request over a new connection, which is closed afterwards. */
  void callOnNewConnection(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    sendAndClose(connect(nodeId), api, version, request, timeoutMs, then);
  }

  /** Sends a request to a node's controller listener, over a new connection. */
  void callController(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    sendAndClose(
        connect(nodeId, ClusterNode.CONTROLLER_PORT), api, version, request, TIMEOUT_MS, then);
  }

  private void sendAndClose(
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
        response -> {
          peer.close();
          then.accept(response);
        });
  }

  private void send(
      PeerConnection peer,
      ApiKeys api,
      int version,
      ApiMessage request,
      long timeoutMs,
      Consumer<@Nullable ApiMessage> then) {
    Set<Errors> allowed = expected;
    long sentNs = nowNs();
    peer.send(
        api,
        (short) version,
        request,
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            requestSentNs = sentNs;
            for (Errors error : ResponseErrors.unexplained(response, allowed)) {
              cluster.violations.add(
                  Invariant.WRONG_ERROR,
                  "%s got %s for %s: %s".formatted(name, error, api, response));
            }
            then.accept(response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            then.accept(null);
          }
        });
  }

  /** Sends a request over a new connection, and ignores any response. */
  void sendOnly(int nodeId, ApiKeys api, int version, ApiMessage request) {
    callOnNewConnection(nodeId, api, version, request, NO_RESPONSE_CLOSE_MS, none -> {});
  }

  /**
   * Whether the response being handled left its node under the lease, or else the node's lease is
   * not strict and the node had no successor {@code toleranceMs} before the request was sent.
   */
  boolean wasSentByLeader(int nodeId, LeaderTerms terms, long toleranceMs) {
    return wasSentUnderLease()
        || (!isStrict(nodeId)
            && !terms.wasDeposed(
                nodeId, TimeUnit.NANOSECONDS.toMillis(requestSentNs) - toleranceMs));
  }

  private boolean isStrict(int nodeId) {
    return cluster.node(nodeId).hasStrictLease();
  }

  /**
   * Checks {@link #wasSentByLeader}, and returns the time at or after which the node must have led.
   */
  long requireLeader(int nodeId, PartitionHistory history, long toleranceMs) {
    Departure departure = network.departure();
    if (!wasSentByLeader(nodeId, history.terms(), toleranceMs)) {
      history.violation(
          "%s: node %d responded to %s as the leader at %,d ns, after its lease had expired"
              .formatted(Invariant.ANSWER_UNDER_LEASE.word(), nodeId, name, departure.atNs()));
    }
    return isStrict(nodeId)
        ? departure.atNs()
        : requestSentNs - TimeUnit.MILLISECONDS.toNanos(toleranceMs);
  }

  /** Checks the error of a read through the operations behind the HTTP API. */
  void checkError(ContractRead read, RecordResult.Rejected rejected) {
    boolean isInjected =
        rejected.error() == Errors.UNKNOWN_SERVER_ERROR && EventExceptions.haveOccurred(nodes);
    if (!isInjected && !ResponseErrors.isPossibleForRead(rejected.error())) {
      cluster.violations.add(
          Invariant.WRONG_ERROR, "%s got %s for %s".formatted(name, rejected, read));
    }
  }

  /** When the response being handled was sent. */
  long responseSentAtMs() {
    return TimeUnit.NANOSECONDS.toMillis(network.departure().atNs());
  }

  private PeerConnection connect(int nodeId) {
    return connect(nodeId, PORT);
  }

  private PeerConnection connect(int nodeId, int port) {
    return new PeerConnection(
        new VirtualDialer(shard), shard.timers(), name, cluster.hostOf(nodeOf(nodeId)), port);
  }

  /**
   * The node at the address that a Metadata response lists under this id, which may be an alias.
   */
  static int nodeOf(int listedId) {
    return listedId & Integer.MAX_VALUE;
  }

  /** Refreshes the leaders from a random node, unless a recent request is still in flight. */
  void refresh() {
    if (nowNs() < refreshAtNs) {
      return;
    }
    long earliestNs = nowNs() + REFRESH_NS;
    long latestNs = nowNs() + SILENT_NODE_NS;
    refreshAtNs = latestNs;
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(topic));
    call(
        anyNode(),
        ApiKeys.METADATA,
        METADATA_VERSION,
        request,
        response -> {
          refreshAtNs = refreshAtNs == latestNs ? earliestNs : refreshAtNs;
          onMetadata(response);
        });
  }

  private void onMetadata(@Nullable ApiMessage response) {
    if (response == null) {
      return;
    }
    var metadata = ((MetadataResponseData) response).topics().find(topic);
    if (metadata == null || metadata.errorCode() != Errors.NONE.code()) {
      return;
    }
    topicId = metadata.topicId();
    for (var one : metadata.partitions()) {
      Leader known = leaders.get(one.partitionIndex());
      if (one.leaderId() < 0) {
        leaders.remove(one.partitionIndex());
      } else if (known == null || known.epoch <= one.leaderEpoch()) {
        leaders.put(one.partitionIndex(), new Leader(one.leaderId(), one.leaderEpoch()));
      }
    }
  }

  /** Whether the response that is being handled left its broker under the lease. */
  boolean wasSentUnderLease() {
    return network.departure().underLease();
  }

  /** Sets the action to run whenever the connection to a node is lost. */
  void whenDisconnected(int nodeId, Runnable action) {
    connections.computeIfAbsent(nodeId, this::connect).whenLost(action);
  }

  /** Closes the connection to a node. No request may be in flight on it. */
  void disconnect(int nodeId) {
    PeerConnection connection = connections.remove(nodeId);
    if (connection != null) {
      connection.close();
    }
  }
}

package dev.tidemark.sim;

import dev.tidemark.config.HostPort;
import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.protocol.AdminErrors;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SeededRandomness;
import dev.tidemark.virtual.SentFrame;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualBucket;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A cluster in virtual time, with a client that can send requests to any node. */
public final class SimulatedCluster {
  private static final long WALL_MS = 1_700_000_000_000L;
  private static final long LIMIT_MS = 60_000;
  private static final long CALL_MS = 40_000;
  private static final int FORMER_CONTROLLER_PORT = 19_093;

  public final Scheduler scheduler;
  public final VirtualNetwork network;

  /** What the checkers and clients have found, in this cluster or the other one. */
  public final Violations violations;

  /** Whatever helps this cluster to recover goes through here. */
  public final Runbook runbook = new Runbook(this);

  /** The store of a cluster that names a bucket. */
  public final VirtualBucket bucket;

  private final long seed;
  private final ClusterName name;
  private final Map<Integer, ClusterNode> nodes = new TreeMap<>();
  private final Set<String> hosts = new HashSet<>();
  private final SimShard client;
  private @Nullable SimulatedCluster other;
  private int storedControllerPort = ClusterNode.CONTROLLER_PORT;
  private Function<String, Map<String, String>> addedTopicConfigs = topic -> Map.of();
  private final Map<String, PeerConnection> connections = new TreeMap<>();

  /**
   * Creates a cluster without nodes.
   *
   * @param lines receives a trace line for each event; null for no trace
   */
  public SimulatedCluster(long seed, @Nullable Consumer<String> lines) {
    this(seed, new VirtualNetwork(new Scheduler(new Trace(lines)), seed), lines);
  }

  private SimulatedCluster(long seed, VirtualNetwork network, @Nullable Consumer<String> lines) {
    this(
        seed,
        network,
        ClusterName.FIRST,
        new Violations(
            () -> TimeUnit.NANOSECONDS.toMillis(network.scheduler().nowNs()),
            lines == null ? one -> {} : one -> lines.accept(Simulation.BROKEN + one)));
  }

  private SimulatedCluster(
      long seed, VirtualNetwork network, ClusterName name, Violations violations) {
    this.seed = seed;
    this.violations = violations;
    this.name = name;
    this.scheduler = network.scheduler();
    this.network = network;
    this.bucket = new VirtualBucket(scheduler, randomness("bucket"));
    this.client = newMachine("client").newShard("client");
  }

  /** Creates a second cluster without nodes, in the same time and network. */
  public SimulatedCluster second() {
    SimulatedCluster second = new SimulatedCluster(seed, network, ClusterName.SECOND, violations);
    second.other = this;
    other = second;
    return second;
  }

  /** The nodes of the simulation's other cluster; empty if there is none. */
  public List<ClusterNode> otherNodes() {
    return other == null ? List.of() : other.all();
  }

  /** Shows {@code tap} the frames between this cluster's nodes, and between them and clients. */
  public void tap(Consumer<SentFrame> tap) {
    network.tap(frame -> {
      if (isOwn(frame)) {
        tap.accept(frame);
      }
    });
  }

  /** Closes a connection instead of sending a frame that {@link #tap} shows and that matches. */
  void closeInsteadOfSending(Predicate<SentFrame> frames) {
    network.closeInsteadOfSending(frame -> isOwn(frame) && frames.test(frame));
  }

  private boolean isOwn(SentFrame frame) {
    return other == null
        || !(other.hosts.contains(frame.from()) || other.hosts.contains(frame.to()));
  }

  public String clusterId() {
    return name.clusterId();
  }

  public String hostOf(int nodeId) {
    return name.hostOf(nodeId);
  }

  /** Gives every broker the file of a link, with the addresses of these brokers. */
  public void addLinkFile(String link, SimulatedCluster source) {
    List<HostPort> addresses =
        source.brokers().stream().map(one -> new HostPort(one.host(), ClusterNode.PORT)).toList();
    brokers().forEach(node -> node.linkFiles().put(link, addresses));
  }

  /** Makes {@link #formatted} store the voters with a port that they have since given up. */
  void storeFormerVoterAddresses() {
    storedControllerPort = FORMER_CONTROLLER_PORT;
  }

  /** Formats nodes 1 to {@code roles.size()}; those with the controller role are the voters. */
  public SimulatedCluster formatted(List<String> roles, Map<String, String> overrides)
      throws IOException {
    return formatted(roles, Collections.nCopies(roles.size(), overrides));
  }

  /** Formats the nodes, each with its own configs. */
  public SimulatedCluster formatted(List<String> roles, List<Map<String, String>> overrides)
      throws IOException {
    List<Integer> controllers = new ArrayList<>();
    List<QuorumVoter> voters = new ArrayList<>();
    for (int id = 1; id <= roles.size(); id++) {
      if (roles.get(id - 1).contains("controller")) {
        controllers.add(id);
        voters.add(
            new QuorumVoter(
                id, new Uuid(77, id), new QuorumAddress(hostOf(id), storedControllerPort)));
      }
    }
    for (int id = 1; id <= roles.size(); id++) {
      SimNode machine = new SimNode(hostOf(id), network, seed, WALL_MS, 0);
      hosts.add(hostOf(id));
      nodes.put(
          id,
          new ClusterNode(
              id,
              name,
              machine,
              network,
              roles.get(id - 1),
              controllers,
              new InitialVoters.Listed("CONTROLLER", voters),
              overrides.get(id - 1)));
      node(id).setStores(location -> bucket);
    }
    return this;
  }

  /** Formats node 1 as a standalone node. */
  SimulatedCluster standalone(Map<String, String> overrides) throws IOException {
    nodes.put(
        1,
        new ClusterNode(
            1,
            name,
            new SimNode(hostOf(1), network, seed, WALL_MS, 0),
            network,
            "broker,controller",
            List.of(),
            new InitialVoters.Standalone(overrides),
            overrides));
    return this;
  }

  /** Returns the seed's randomness for one purpose. */
  public SeededRandomness randomness(String purpose) {
    return new SeededRandomness(seed).fork(name.prefix() + purpose);
  }

  /** Creates a machine for a client. */
  public SimNode newMachine(String host) {
    return new SimNode(name.prefix() + host, network, seed, WALL_MS, 0);
  }

  public ClusterNode node(int id) {
    ClusterNode node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return node;
  }

  /** All nodes, ordered by id. */
  public List<ClusterNode> all() {
    return List.copyOf(nodes.values());
  }

  /** The brokers, ordered by id. */
  public List<ClusterNode> brokers() {
    return nodes.values().stream().filter(ClusterNode::isBroker).toList();
  }

  /** Starts all nodes and waits until they are ready. */
  public SimulatedCluster startAll() {
    nodes.values().forEach(ClusterNode::start);
    awaitReady();
    return this;
  }

  /** Waits until all running nodes are ready. */
  public void awaitReady() {
    await(
        "all nodes to be ready",
        () -> nodes.values().stream().allMatch(node -> node.isReady() || !node.isRunning()));
  }

  /** Advances virtual time until a condition holds, for at most a minute. */
  public void await(String description, BooleanSupplier condition) {
    if (!scheduler.runUntil(condition, LIMIT_MS)) {
      throw new AssertionError(
          "timed out waiting for "
              + description
              + "; failures: "
              + nodes.values().stream().map(ClusterNode::failures).toList());
    }
  }

  /** Sends a request and waits for the response; returns null if none arrived. */
  public @Nullable ApiMessage tryCall(int nodeId, ApiKeys api, int version, ApiMessage request) {
    PeerConnection peer =
        connections.computeIfAbsent(
            node(nodeId).host(),
            host ->
                new PeerConnection(
                    new VirtualDialer(client), client.timers(), "client", host, ClusterNode.PORT));
    Sent sent = send(peer, api, version, request, () -> {});
    await("the end of " + api, () -> !sent.isPending());
    return sent.response();
  }

  /** A request that was sent, and its outcome so far. */
  public static final class Sent {
    private @Nullable ApiMessage response;
    private boolean completed;

    /** Whether the call has neither completed nor failed. */
    public boolean isPending() {
      return !completed;
    }

    /** Null until a response has arrived. */
    public @Nullable ApiMessage response() {
      return response;
    }
  }

  /** Sends a request to a node's port over a new connection, without waiting. */
  public Sent send(int nodeId, int port, ApiKeys api, int version, ApiMessage request) {
    return sendAs("client", nodeId, port, api, version, request);
  }

  /** Sends a request with this client id, on a connection of its own. */
  public Sent sendAs(
      String clientId, int nodeId, int port, ApiKeys api, int version, ApiMessage request) {
    PeerConnection peer =
        new PeerConnection(
            new VirtualDialer(client), client.timers(), clientId, node(nodeId).host(), port);
    return send(peer, api, version, request, peer::close);
  }

  private Sent send(
      PeerConnection peer, ApiKeys api, int version, ApiMessage request, Runnable onComplete) {
    Sent sent = new Sent();
    client.execute(() ->
        peer.send(
            api,
            (short) version,
            request,
            CALL_MS,
            new PeerConnection.ResponseHandler() {
              @Override
              public void onResponse(ApiMessage response) {
                sent.response = response;
                sent.completed = true;
                onComplete.run();
              }

              @Override
              public void onFailed(PeerConnection.Failure failure) {
                sent.completed = true;
                onComplete.run();
              }
            }));
    return sent;
  }

  /** Sends a request and waits for the response, which must arrive. */
  public <T extends ApiMessage> T call(
      int nodeId, ApiKeys api, int version, ApiMessage request, Class<T> type) {
    ApiMessage response = tryCall(nodeId, api, version, request);
    if (response == null) {
      throw new AssertionError("node " + nodeId + " did not respond to " + api);
    }
    return type.cast(response);
  }

  /** Sets default configs, by topic name, for the topics that {@link #create} creates. */
  void addTopicConfigs(Function<String, Map<String, String>> configs) {
    addedTopicConfigs = configs;
  }

  /** Creates a topic, and returns the response's error. */
  public Errors create(int nodeId, String topic, int partitions, int replicas) {
    return create(nodeId, topic, partitions, replicas, Map.of());
  }

  /** Creates a topic with configs, and returns the response's error. */
  Errors create(
      int nodeId, String topic, int partitions, int replicas, Map<String, String> configs) {
    Map<String, String> all = new TreeMap<>(addedTopicConfigs.apply(topic));
    all.putAll(configs);
    var request = AdminRequests.createTopic(topic, partitions, replicas, all).setTimeoutMs(10_000);
    return AdminErrors.first(call(nodeId, ApiKeys.CREATE_TOPICS, 7, request, ApiMessage.class));
  }

  /** Reassigns partition 0 of a topic, and returns the response's error. */
  Errors reassign(int nodeId, String topic, List<Integer> replicas) {
    var request = AdminRequests.reassign(topic, 0, replicas).setTimeoutMs(10_000);
    return AdminErrors.first(
        call(nodeId, ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, request, ApiMessage.class));
  }

  public void delete(int nodeId, String topic) {
    var request = AdminRequests.deleteTopics(List.of(topic), 5).setTimeoutMs(10_000);
    Errors error =
        AdminErrors.first(call(nodeId, ApiKeys.DELETE_TOPICS, 5, request, ApiMessage.class));
    if (error != Errors.NONE) {
      throw new AssertionError("delete " + topic + ": " + error);
    }
  }

  /** Sends a Metadata request, which may auto-create the topics. */
  public MetadataResponseData metadata(int nodeId, String... topics) {
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(true);
    for (String topic : topics) {
      request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(topic));
    }
    return call(nodeId, ApiKeys.METADATA, 12, request, MetadataResponseData.class);
  }

  /** Creates a topic that a run needs, through node 1. Throws if that fails. */
  void requireTopic(String topic, int partitions, int replicas, Map<String, String> configs) {
    Errors created = create(1, topic, partitions, replicas, configs);
    if (created != Errors.NONE) {
      throw new IllegalStateException(topic + " was not created: " + created);
    }
  }

  /** The active controller, as a node reports it. */
  int controller(int nodeId) {
    return quorum(nodeId).leaderId();
  }

  /** The high watermark of the metadata log. */
  long metadataEnd(int nodeId) {
    return quorum(nodeId).highWatermark();
  }

  private DescribeQuorumResponseData.PartitionData quorum(int nodeId) {
    DescribeQuorumRequestData request = new DescribeQuorumRequestData();
    request
        .topics()
        .add(
            new DescribeQuorumRequestData.TopicData()
                .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                .setPartitions(
                    List.of(new DescribeQuorumRequestData.PartitionData().setPartitionIndex(0))));
    DescribeQuorumResponseData response =
        call(nodeId, ApiKeys.DESCRIBE_QUORUM, 2, request, DescribeQuorumResponseData.class);
    return response.topics().get(0).partitions().get(0);
  }

  /** The unexpected failures of all nodes. */
  public List<String> failures() {
    return nodes.values().stream().flatMap(node -> node.failures().stream()).toList();
  }
}

package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.DeclaredFile;
import dev.tidemark.testkit.spi.Engine;
import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A Tidemark cluster inside a JVM test: production brokers on free loopback ports, with their data
 * in a temporary directory that is deleted when the cluster is closed.
 *
 * <pre>{@code
 * try (TidemarkCluster cluster =
 *     TidemarkCluster.builder().brokers(3).topic("orders", 1).start()) {
 *   properties.put("bootstrap.servers", cluster.bootstrapServers());
 * }
 * }</pre>
 *
 * <p>Thread-safe. A method that waits fails after the {@link #timeout}, and reports the last state
 * that it saw.
 */
public final class TidemarkCluster implements AutoCloseable {
  private final ClusterNodes nodes;
  private final List<NewTopic> initialTopics;
  private final @Nullable DeclaredFile file;
  private final ClusterView view;
  private final Disruptions disruptions;
  private final NodeLifecycle lifecycle;
  private final List<ClusterReset.Clients> pausedDuringResets = new CopyOnWriteArrayList<>();
  private volatile Duration timeout = Polling.DEFAULT_TIMEOUT;
  private boolean closed;

  TidemarkCluster(ClusterNodes nodes, List<NewTopic> initialTopics, @Nullable DeclaredFile file) {
    this.file = file;
    this.nodes = nodes;
    this.initialTopics = initialTopics;
    this.view = new ClusterView(nodes);
    this.disruptions = new Disruptions(nodes);
    this.lifecycle = new NodeLifecycle(nodes, disruptions);
  }

  /** Returns a builder; the default is one broker. */
  public static TidemarkClusterBuilder builder() {
    return new TidemarkClusterBuilder();
  }

  /** Returns the clients' {@code bootstrap.servers}: all brokers, running or not. */
  public synchronized String bootstrapServers() {
    return nodes.brokers().stream().map(Member::clientAddress).collect(Collectors.joining(","));
  }

  /**
   * A mutable config that connects any Kafka client: {@code bootstrap.servers} and, for a {@link
   * TidemarkClusterBuilder#secure} cluster, the trust store and the login of the super user.
   */
  public Map<String, Object> clientProps() {
    return nodes.layout().isSecure() ? clientProps("admin") : clientProps(Map.of());
  }

  /**
   * Like {@link #clientProps()}, for a given user of a {@link TidemarkClusterBuilder#secure}
   * cluster.
   */
  public Map<String, Object> clientProps(String user) {
    if (!nodes.layout().isSecure()) {
      throw new IllegalStateException(
          "The cluster has no users. Use builder().secure(...) or @Tidemark(secure = true).");
    }
    return clientProps(nodes.layout().clientConfigs(user));
  }

  private Map<String, Object> clientProps(Map<String, String> login) {
    Map<String, Object> config = new HashMap<>(login);
    config.put("bootstrap.servers", bootstrapServers());
    if (nodes.registry() != null) {
      config.putAll(EngineLoader.engine().registryConfigs(schemaRegistryUrl(), login));
    }
    return config;
  }

  /**
   * The schema registry's URL, which works while any broker runs. Needs {@link
   * TidemarkClusterBuilder#schemaRegistry}.
   */
  public String schemaRegistryUrl() {
    RegistryPort port = nodes.registry();
    if (port == null) {
      throw new IllegalStateException(
          "The schema registry is off. Use builder().schemaRegistry() or @Tidemark(schemaRegistry = true).");
    }
    return port.url();
  }

  /** Turns values that start with a schema's id into JSON, in any of the registry's formats. */
  public Decoder<String> schemaDecoder() {
    Engine engine = EngineLoader.engine();
    Map<String, String> login =
        nodes.layout().isSecure() ? nodes.layout().clientConfigs("admin") : Map.of();
    Function<byte[], String> decoder =
        engine.schemaDecoder(engine.registryConfigs(schemaRegistryUrl(), login));
    return (topic, bytes) -> decoder.apply(bytes);
  }

  /**
   * A broker's base URL, such as {@code http://127.0.0.1:40123}; it survives restarts. Needs {@link
   * TidemarkClusterBuilder#http}.
   */
  public synchronized String httpUrl(int broker) {
    return nodes.broker(broker).httpUrl();
  }

  /**
   * Like {@link #bootstrapServers()}, for a listener added with {@link
   * TidemarkClusterBuilder#listeners}.
   */
  public synchronized String bootstrapServers(String listener) {
    return nodes.brokers().stream()
        .map(broker -> broker.address(listener))
        .collect(Collectors.joining(","));
  }

  /**
   * Resets the cluster to its initial state, for the next test. Ends all faults and holds, and
   * restarts stopped nodes. Removes added brokers, topics, groups, transactions and lost tails, and
   * creates the initial topics again. The brokers' {@link #time} returns to the real time. Changed
   * configs are not reverted, and registered schemas stay. Clients' requests wait meanwhile. Under
   * {@link Tidemark}, a Spring application's clients are restarted; close other consumers first,
   * since they keep their positions.
   */
  public void reset() {
    new ClusterReset(this, nodes, disruptions, lifecycle).run(pausedDuringResets);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  void pauseDuringResets(ClusterReset.Clients clients) {
    pausedDuringResets.add(clients);
  }

  /** Sets the timeout of each of this cluster's waits; 30 seconds by default. */
  public void timeout(Duration limit) {
    if (limit.isNegative() || limit.isZero()) {
      throw new IllegalArgumentException("a timeout must be positive, not " + limit);
    }
    timeout = limit;
  }

  void createInitialTopics() {
    for (NewTopic topic : initialTopics) {
      createTopic(topic.name(), topic.partitions(), topic.replicas(), topic.configs());
      for (int partition = 0; partition < topic.partitions(); partition++) {
        PartitionState _ =
            await(topic.name(), partition, state -> state.replicas().size() == topic.replicas());
      }
    }
    DeclaredFile declared = file;
    if (declared != null) {
      run(() -> declared.apply(clientProps(), nodes.brokers().size()));
      for (String name : declared.topics()) {
        awaitInSync(name, 1);
        awaitInSync(name, call(() -> view.partitionCount(name)));
      }
    }
  }

  /**
   * Creates a topic; returns when it has leaders and the replicas on running brokers are in sync.
   */
  public void createTopic(String name, int partitions, int replicas, Map<String, String> configs) {
    run(() -> nodes.any().createTopic(name, partitions, replicas, configs));
    awaitInSync(name, partitions);
  }

  private void awaitInSync(String name, int partitions) {
    for (int partition = 0; partition < partitions; partition++) {
      PartitionState _ = await(name, partition, state -> call(() -> isReady(state)));
    }
  }

  /**
   * A new partition's ISR includes brokers that have not heard of it yet. Behind a faulty link they
   * may never hear of it, so the ISR is then enough.
   */
  private boolean isReady(PartitionState state) {
    return view.areRunningReplicasInSync(state)
        && (view.doRunningReplicasExist(state) || !disruptions.areLinksBetweenNodesSound());
  }

  // ---- inspection

  /**
   * Returns the current state of a partition.
   *
   * @throws IllegalArgumentException if no running broker has it in its metadata
   */
  public PartitionState state(String topic, int partition) {
    return call(() -> view.partition(topic, partition))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "no running broker knows %s-%d; create the topic first"
                    .formatted(topic, partition)));
  }

  /**
   * Waits until a partition's state meets the condition.
   *
   * @throws AssertionError on timeout, with the last state
   */
  public PartitionState await(String topic, int partition, Predicate<PartitionState> condition) {
    return waitFor(
            () -> call(() -> view.partition(topic, partition)),
            state -> state.filter(condition).isPresent(),
            topic + "-" + partition,
            state -> describe(topic, partition))
        .orElseThrow();
  }

  String describe(String topic, int partition) {
    return call(() -> view.describe(topic, partition));
  }

  /** Waits until a partition has a leader; returns its broker. */
  public int awaitLeader(String topic, int partition) {
    return await(topic, partition, PartitionState::hasLeader).leader();
  }

  /** Returns the records lost in elections so far, as listed by the running brokers. */
  public List<LostTail> lostTails() {
    return call(view::lostTails);
  }

  /**
   * Waits until a partition has a lost tail that is {@linkplain LostTail#exact exact}, and returns
   * it. A lost tail becomes exact when the broker that had the records rejoins.
   */
  public LostTail awaitLostTail(String topic, int partition) {
    List<LostTail> found =
        waitFor(
            () ->
                lostTails().stream()
                    .filter(LostTail::exact)
                    .filter(tail -> tail.topic().equals(topic) && tail.partition() == partition)
                    .toList(),
            tails -> !tails.isEmpty(),
            "the lost tails of " + topic + "-" + partition);
    return found.get(found.size() - 1);
  }

  /**
   * Returns all records of the replica on a broker, including uncommitted and aborted ones, without
   * transaction markers.
   */
  public List<StoredRecord> records(String topic, int partition, int broker) {
    return read(topic, partition, broker).stream().map(WithContent::record).toList();
  }

  /**
   * Returns the exact bytes and headers of the records that {@link #records} returns, by offset.
   */
  public SortedMap<Long, RecordContent> contents(String topic, int partition, int broker) {
    SortedMap<Long, RecordContent> contents = new TreeMap<>();
    read(topic, partition, broker)
        .forEach(one -> contents.put(one.record().offset(), one.content()));
    return contents;
  }

  private List<WithContent<StoredRecord>> read(String topic, int partition, int broker) {
    long end = state(topic, partition).replica(broker).logEndOffset();
    return call(() -> view.records(node(broker), topic, partition, end));
  }

  /**
   * Returns the records that a {@code read_committed} consumer can read: replicated records before
   * the oldest open transaction, without aborted ones. Waits for the markers of decided
   * transactions unless they are held.
   */
  public List<StoredRecord> committedRecords(String topic, int partition) {
    return leaderLog(topic, partition).readCommitted().stream().map(WithContent::record).toList();
  }

  /** Waits until the {@link #committedRecords} meet a condition, and returns them. */
  public List<StoredRecord> awaitRecords(
      String topic, int partition, Predicate<List<StoredRecord>> condition) {
    return waitFor(
        () -> committedRecords(topic, partition),
        condition,
        "the records of " + topic + "-" + partition);
  }

  /** Like {@link #committedRecords}, with each record's exact key, value and headers. */
  public List<RecordContent> committedContents(String topic, int partition) {
    return leaderLog(topic, partition).readCommitted().stream().map(WithContent::content).toList();
  }

  /** Returns the decoded values of the {@link #committedRecords}, without tombstones. */
  public <T> List<T> committedValues(String topic, int partition, Decoder<T> decoder) {
    return new ArrayList<>(leaderLog(topic, partition).values(topic, decoder).values());
  }

  /** Waits until the {@link #committedValues} meet a condition, and returns them. */
  public <T> List<T> awaitValues(
      String topic, int partition, Decoder<T> decoder, Predicate<List<T>> condition) {
    return waitFor(
        () -> committedValues(topic, partition, decoder),
        condition,
        "the values of " + topic + "-" + partition);
  }

  LeaderLog leaderLog(String topic, int partition) {
    return LeaderLog.read(this, view, topic, partition);
  }

  /** Returns the ids of the controller voters, running or not. */
  public List<Integer> controllers() {
    return ClusterNodes.ids(nodes.controllers());
  }

  /**
   * Waits until a running controller leads the metadata quorum, and returns its id. Like a broker
   * id, it can be passed to {@link #kill}, {@link #stop}, {@link #start}, {@link #losePower},
   * {@link #freeze}, {@link #wake} and {@link #link}.
   */
  public int activeController() {
    return waitFor(
        () -> call(view::activeController),
        id -> id != PartitionState.NOBODY,
        "an active controller",
        none -> "a majority of " + controllers() + " must run and reach each other");
  }

  /** Returns a handle to inspect transactions, fence their producers and hold their markers. */
  public Transactions transactions() {
    return new Transactions(this, nodes, view, disruptions);
  }

  int partitionCount(String topic) {
    PartitionState _ = state(topic, 0); // rejects an unknown topic
    return call(() -> view.partitionCount(topic));
  }

  /**
   * Returns each broker's request counts since it started, by API and client. Requests from other
   * brokers are included.
   */
  public List<ApiTraffic> traffic() {
    return call(view::traffic);
  }

  /** Returns a handle for a share group, which need not exist yet. */
  public ShareGroup shareGroup(String groupId) {
    return new ShareGroup(this, nodes, view, groupId);
  }

  /** Returns a handle for a consumer group, which need not exist yet. */
  public ConsumerGroup group(String groupId) {
    return new ConsumerGroup(this, view, groupId);
  }

  /**
   * Starts recording Produce responses, so that a test can later check the outcome of each write.
   */
  public History recordHistory() {
    History history = new History(this, disruptions);
    run(() -> disruptions.add(history));
    return history;
  }

  // ---- links

  String clusterId() {
    return nodes.layout().clusterId();
  }

  /**
   * Makes a mirror writable, as {@code link promote --force} does: what it lacks is lost. Returns
   * when its partitions take writes.
   *
   * @throws IllegalArgumentException if the topic is not a mirror
   */
  public void promote(String topic) {
    List<Integer> epochs =
        IntStream.range(0, partitionCount(topic))
            .mapToObj(index -> state(topic, index).leaderEpoch())
            .toList();
    run(() -> nodes.any().promote(topic));
    for (int index = 0; index < epochs.size(); index++) {
      int before = epochs.get(index);
      PartitionState _ =
          await(
              topic,
              index,
              state ->
                  state.leaderEpoch() > before && call(() -> view.areRunningReplicasInSync(state)));
    }
  }

  // ---- faults

  /**
   * Kills a broker as closely to {@code kill -9} as is possible within one JVM: no leadership is
   * handed over and nothing is synced. Written data is kept.
   */
  public void kill(int broker) {
    run(() -> lifecycle.kill(broker));
  }

  /** Stops a broker with a controlled shutdown, which moves its leaderships first. */
  public void stop(int broker) {
    run(() -> lifecycle.beforeStop(broker).stop());
  }

  /** Starts a broker that was stopped or killed, on the same port with the same data. */
  public void start(int broker) {
    run(() -> lifecycle.start(IntStream.of(broker)));
  }

  /**
   * Starts several nodes in parallel. Use this when {@code combined()} nodes have lost their
   * quorum, since none of them can start until a majority is up.
   */
  public void start(int node, int... others) {
    run(() -> lifecycle.start(IntStream.concat(IntStream.of(node), IntStream.of(others))));
  }

  /** Starts one more broker, without replicas, and returns its id. {@link #reset} removes it. */
  public int addBroker() {
    return call(lifecycle::addBroker);
  }

  /**
   * Kills a broker as a power loss would: its unsynced data is lost. As on a server, records are
   * synced before they are acknowledged, unless the topic opts out with a high {@code
   * flush.messages}.
   */
  public void losePower(int broker) {
    run(() -> nodes.losePower(lifecycle.beforeStop(broker)));
  }

  /**
   * Kills a broker and deletes its data, so that {@link #start} brings it back with an empty disk.
   */
  public void loseDisk(int broker) {
    run(() -> nodes.loseDisk(lifecycle.beforeStop(broker)));
  }

  /**
   * Pauses a broker as a long machine pause would: it sends and handles nothing until {@link
   * #wake}. Meanwhile {@link #state} omits its replicas. It is fenced after {@code
   * broker.session.timeout.ms} (9 s).
   */
  public void freeze(int broker) {
    run(() -> lifecycle.awake(broker).freeze());
  }

  /** Ends {@link #freeze}. The broker resumes with the state that it had when it was frozen. */
  public void wake(int broker) {
    run(() -> lifecycle.wake(broker));
  }

  /**
   * Holds back the responses that a broker gets from its leaders, so that its follower replicas
   * stop advancing. The broker stays unfenced, and stays in the ISR until {@code
   * replica.lag.time.max.ms} has passed.
   */
  public void hold(int follower) {
    run(() -> node(follower).holdReplication(true));
  }

  /**
   * Ends {@link #hold}, including holds of single partitions. The held responses are delivered,
   * unless their sender was killed meanwhile.
   */
  public void release(int follower) {
    run(() -> node(follower).holdReplication(false));
  }

  /**
   * Waits until a response to a held follower is pending, and delivers one response from each
   * leader that has sent one. A response may contain no records.
   */
  public void step(int follower) {
    boolean _ =
        waitFor(
            () -> call(() -> node(follower).stepReplication()),
            stepped -> stepped,
            "a response to held broker " + follower);
  }

  /**
   * Like {@link #hold(int)} for a single partition; the broker's other replicas keep replicating.
   */
  public void hold(int follower, String topic, int partition) {
    new HeldReplica(this, follower, topic, partition).hold(true);
  }

  /** Ends the hold of one partition. */
  public void release(int follower, String topic, int partition) {
    new HeldReplica(this, follower, topic, partition).hold(false);
  }

  /**
   * Delivers the next record batch of a held partition, and waits until the follower has appended
   * it.
   */
  public PartitionState step(int follower, String topic, int partition) {
    return new HeldReplica(this, follower, topic, partition).step();
  }

  /**
   * Selects the client requests of one API, to reject them or to hold, drop or delay their
   * responses.
   *
   * @param api the name in Kafka's {@code ApiKeys}, e.g. {@code PRODUCE}
   */
  public ClientRequests requests(String api) {
    String known = call(() -> nodes.any().apiName(api));
    return new ClientRequests(this, disruptions, new RequestFault.Filter(known, null, 0, null));
  }

  String errorName(String error) {
    return call(() -> nodes.any().errorName(error));
  }

  /**
   * Fences the producers with this {@code client.id}, as if a successor had taken their place.
   * Their Produce requests fail with PRODUCER_FENCED until the fault is closed. A transactional
   * producer also permanently loses its epoch and its open transaction, as with {@link
   * Transactions#fence}.
   */
  public Fault fenceProducer(String clientId) {
    transactions().fenceClient(clientId);
    return requests("PRODUCE").of(clientId).refuseNext(Integer.MAX_VALUE, "PRODUCER_FENCED");
  }

  /** Returns a handle to hold back high watermarks and ISR changes. */
  public ReplicationHolds replication() {
    return new ReplicationHolds(this, disruptions);
  }

  /** Returns the link between two nodes, brokers or controllers. */
  public Link link(int broker, int other) {
    Member one = nodes.member(broker);
    Member another = nodes.member(other);
    if (one == another) {
      throw new IllegalArgumentException("a node has no link to itself; give two different ids");
    }
    return new Link(this, state -> disruptions.link(one, another, state));
  }

  /**
   * Returns the link between a node and all other controllers. A broker that is isolated from them
   * stops leading within {@code broker.session.timeout.ms} (9 s), and new leaders are elected.
   */
  public Link linkToControllers(int broker) {
    Member member = nodes.member(broker);
    List<Member> others = nodes.controllers().stream().filter(one -> one != member).toList();
    if (others.isEmpty()) {
      throw new IllegalStateException(
          member.name()
              + " is the only controller, so it has no link to another; start several voters");
    }
    return new Link(
        this,
        state -> {
          for (Member controller : others) {
            disruptions.controllerLink(member, controller, state);
          }
        });
  }

  /** Returns the link between a broker and all its clients. */
  public Link linkToClients(int broker) {
    Member member = nodes.broker(broker);
    return new Link(this, state -> disruptions.clients(member, state));
  }

  /** Ends all holds and faults, heals all links and wakes all nodes. Stopped nodes stay down. */
  public void heal() {
    run(disruptions::heal);
  }

  /**
   * Elects an in-sync broker as the leader of a partition, in a clean election. The broker also
   * becomes the preferred leader.
   */
  public void elect(String topic, int partition, int broker) {
    new Election(this, nodes, topic, partition).elect(broker);
  }

  /**
   * Runs an unclean election for a partition without a leader, and returns the new leader. Records
   * that the elected replica lacks are lost.
   */
  public int electUnclean(String topic, int partition) {
    return new Election(this, nodes, topic, partition).electUnclean(view);
  }

  /** Returns the controls for the cluster's clocks. */
  public ClusterTime time() {
    return new ClusterTime(this);
  }

  void advanceTime(long ms) {
    run(() -> disruptions.advance(ms));
  }

  void advanceControlPlane(long ms) {
    run(() -> nodes.advanceControlPlane(ms));
  }

  void advanceReplicaLag(long ms) {
    run(() -> {
      for (Member broker : nodes.brokers()) {
        EngineNode node = broker.awake();
        if (node != null) {
          node.advanceReplicaLag(ms);
        }
      }
    });
  }

  long aheadMs() {
    return call(disruptions::aheadMs);
  }

  EngineNode node(int broker) {
    return lifecycle.awake(nodes.broker(broker).id());
  }

  <T> T waitFor(Supplier<T> query, Predicate<T> condition, String description) {
    return waitFor(query, condition, description, seen -> "last saw " + seen);
  }

  <T> T waitFor(
      Supplier<T> query, Predicate<T> condition, String description, Function<T, String> explain) {
    return Polling.await(timeout, query, condition, description, explain);
  }

  /** Stops the cluster and waits until no thread, port or temporary file is left. */
  @Override
  public synchronized void close() {
    if (!closed) {
      run(nodes::close);
      closed = true;
    }
  }

  /** An operation on the nodes. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** An operation on the nodes that returns a value. */
  @FunctionalInterface
  interface Query<T> {
    T get() throws IOException, InterruptedException;
  }

  void run(Action action) {
    boolean _ =
        call(() -> {
          action.run();
          return true;
        });
  }

  synchronized <T> T call(Query<T> query) {
    if (closed) {
      throw new IllegalStateException("the cluster is closed; start another one");
    }
    try {
      return query.get();
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the cluster", e);
    }
  }
}

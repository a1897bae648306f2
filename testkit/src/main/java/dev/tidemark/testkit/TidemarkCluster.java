package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A Tidemark cluster inside a JVM test: the brokers that are shipped, on free ports of the loopback
 * address, with their data in a temporary folder that goes when the cluster is closed.
 *
 * <pre>{@code
 * try (TidemarkCluster cluster =
 *     TidemarkCluster.builder().brokers(3).topic("orders", 1).start()) {
 *   properties.put("bootstrap.servers", cluster.bootstrapServers());
 * }
 * }</pre>
 *
 * <p>Any thread may use it. What waits gives up after the {@link #timeout} and says what it saw
 * last.
 */
public final class TidemarkCluster implements AutoCloseable {
  private final ClusterNodes nodes;
  private final List<NewTopic> topicsOfStart;
  private final ClusterView view;
  private final Disruptions disruptions;
  private final NodeLifecycle lifecycle;
  private volatile Duration timeout = Patience.DEFAULT_TIMEOUT;
  private boolean closed;

  TidemarkCluster(ClusterNodes nodes, List<NewTopic> topicsOfStart) {
    this.nodes = nodes;
    this.topicsOfStart = topicsOfStart;
    this.view = new ClusterView(nodes);
    this.disruptions = new Disruptions(nodes);
    this.lifecycle = new NodeLifecycle(nodes, disruptions);
  }

  /** A cluster of one broker, unless more is said. */
  public static TidemarkClusterBuilder builder() {
    return new TidemarkClusterBuilder();
  }

  /** For clients' {@code bootstrap.servers}: all brokers, whether they run or not. */
  public synchronized String bootstrapServers() {
    return nodes.brokers().stream().map(Member::clientAddress).collect(Collectors.joining(","));
  }

  /**
   * A mutable config that connects any Kafka client: {@code bootstrap.servers} and, for a {@link
   * TidemarkClusterBuilder#secure} cluster, the trust store and the login of the super user.
   */
  public Map<String, Object> clientProps() {
    return nodes.layout().isSecure()
        ? clientProps("admin")
        : new HashMap<>(Map.of("bootstrap.servers", bootstrapServers()));
  }

  /** The same for a user of a {@link TidemarkClusterBuilder#secure} cluster. */
  public Map<String, Object> clientProps(String user) {
    if (!nodes.layout().isSecure()) {
      throw new IllegalStateException(
          "The cluster has no users. Use builder().secure(...) or @Tidemark(secure = true).");
    }
    Map<String, Object> config = new HashMap<>(nodes.layout().clientConfigs(user));
    config.put("bootstrap.servers", bootstrapServers());
    return config;
  }

  /**
   * A broker's base URL, such as {@code http://127.0.0.1:40123}; it survives restarts. Needs {@link
   * TidemarkClusterBuilder#http}.
   */
  public synchronized String httpUrl(int broker) {
    return nodes.broker(broker).httpUrl();
  }

  /** The same for a listener that {@link TidemarkClusterBuilder#listeners} has added. */
  public synchronized String bootstrapServers(String listener) {
    return nodes.brokers().stream()
        .map(broker -> broker.address(listener))
        .collect(Collectors.joining(","));
  }

  /**
   * Makes the cluster as it was after its start, so that the next test finds nothing of the last
   * one: what was held goes on, nodes that had ended run again; added brokers, topics, groups,
   * transactions and lost tails are gone, and the topics of the start are there anew. The brokers'
   * {@link #time} is the real time again. Settings that were changed meanwhile stay so. Clients of
   * before should be closed: a consumer that still polls may bring its group back.
   */
  public void reset() {
    new ClusterReset(this, nodes, disruptions, lifecycle).run();
    createTopicsOfStart();
  }

  /** Sets how long each wait of this cluster takes at most; 30 seconds by default. */
  public void timeout(Duration limit) {
    if (limit.isNegative() || limit.isZero()) {
      throw new IllegalArgumentException("a timeout must be positive, not " + limit);
    }
    timeout = limit;
  }

  void createTopicsOfStart() {
    for (NewTopic topic : topicsOfStart) {
      createTopic(topic.name(), topic.partitions(), topic.replicas(), topic.configs());
      for (int partition = 0; partition < topic.partitions(); partition++) {
        PartitionState unused =
            await(topic.name(), partition, state -> state.replicas().size() == topic.replicas());
      }
    }
  }

  /**
   * Creates a topic; returns when it has leaders and the replicas on running brokers are in sync.
   */
  public void createTopic(String name, int partitions, int replicas, Map<String, String> configs) {
    run(() -> nodes.any().createTopic(name, partitions, replicas, configs));
    for (int partition = 0; partition < partitions; partition++) {
      PartitionState unused =
          await(name, partition, state -> call(() -> view.areRunningReplicasInSync(state)));
    }
  }

  // ---- seeing

  /**
   * A partition as its replicas are now.
   *
   * @throws IllegalArgumentException if no running broker knows it
   */
  public PartitionState state(String topic, int partition) {
    return call(() -> view.partition(topic, partition))
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "no running broker knows %s-%d; create the topic first"
                        .formatted(topic, partition)));
  }

  /**
   * Waits for a partition to be as the condition wants it.
   *
   * @throws AssertionError when it is not in time; it tells the last state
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

  /** The records that elections have cost so far, as the running brokers know it. */
  public List<LostTail> lostTails() {
    return call(view::lostTails);
  }

  /**
   * Waits until it is known exactly what a partition has lost: the broker that had it must be back.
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
   * All records in the log of the replica on a broker, committed or not, aborted or not; no
   * markers.
   */
  public List<StoredRecord> records(String topic, int partition, int broker) {
    return read(topic, partition, broker).stream().map(WithContent::record).toList();
  }

  /** The bytes and headers of the same {@link #records}, by offset. */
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
   * What a {@code read_committed} consumer can read: replicated records before the oldest open
   * transaction, without aborted ones. Waits for the markers of decided transactions unless they
   * are held.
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

  LeaderLog leaderLog(String topic, int partition) {
    return LeaderLog.read(this, view, topic, partition);
  }

  /** The ids of the voting controllers, whether they run or not. */
  public List<Integer> controllers() {
    return ClusterNodes.ids(nodes.controllers());
  }

  /**
   * Waits until a running controller leads the metadata quorum; returns its id. Like a broker's, it
   * can be given to {@link #kill}, {@link #stop}, {@link #start}, {@link #losePower}, {@link
   * #freeze}, {@link #wake} and {@link #link}.
   */
  public int activeController() {
    return waitFor(
        () -> call(view::activeController),
        id -> id != PartitionState.NOBODY,
        "an active controller",
        none -> "a majority of " + controllers() + " must run and reach each other");
  }

  /** Inspects transactions, fences their producers and holds their markers. */
  public Transactions transactions() {
    return new Transactions(this, nodes, view, disruptions);
  }

  int partitionCount(String topic) {
    PartitionState unused = state(topic, 0); // refuses a topic that there is not
    return call(() -> view.partitionCount(topic));
  }

  /** How much each broker was asked since its start, by API and client; also by other brokers. */
  public List<ApiTraffic> traffic() {
    return call(view::traffic);
  }

  /** A consumer group; there need be none yet. */
  public ConsumerGroup group(String groupId) {
    return new ConsumerGroup(this, view, groupId);
  }

  /** From now on records what producers are answered, to ask later what became of their writes. */
  public History recordHistory() {
    History history = new History(this, disruptions);
    run(() -> disruptions.begin(history));
    return history;
  }

  // ---- breaking

  /**
   * Ends a broker as a kill of its process would, as far as that can be within one: nothing is
   * handed over and nothing synced; what was written stays.
   */
  public void kill(int broker) {
    run(() -> lifecycle.kill(broker));
  }

  /** Stops a broker in order: others lead what it led before it goes. */
  public void stop(int broker) {
    run(() -> lifecycle.ending(broker).stop());
  }

  /** Starts a broker that was stopped or killed, on the same port with the same data. */
  public void start(int broker) {
    run(() -> lifecycle.start(IntStream.of(broker)));
  }

  /** Starts nodes at the same time, as {@code combined()} ones need when no quorum is left. */
  public void start(int node, int... others) {
    run(() -> lifecycle.start(IntStream.concat(IntStream.of(node), IntStream.of(others))));
  }

  /** Starts one more broker, without replicas, and returns its id. {@link #reset} removes it. */
  public int addBroker() {
    return call(lifecycle::addBroker);
  }

  /**
   * Ends a broker as a loss of power does: what it had written and not synced is gone. By default
   * records are synced only when a segment is full, since others have them; {@code
   * flush.messages=1} of a topic syncs them before they are acknowledged.
   */
  public void losePower(int broker) {
    run(() -> nodes.losePower(lifecycle.ending(broker)));
  }

  /**
   * Ends a broker as {@link #kill} does, and all that it had written is gone: {@link #start} brings
   * it back with an empty disk.
   */
  public void loseDisk(int broker) {
    run(() -> nodes.loseDisk(lifecycle.ending(broker)));
  }

  /**
   * Lets a broker stand still as a long pause of its machine does: it says nothing, and others hear
   * nothing from it, until {@link #wake}. {@link #state} does not tell its replicas meanwhile. The
   * cluster takes it for dead after {@code broker.session.timeout.ms} (9 s).
   */
  public void freeze(int broker) {
    run(() -> lifecycle.awake(broker).freeze());
  }

  /** Ends {@link #freeze}: it goes on as if no time had passed, until it hears otherwise. */
  public void wake(int broker) {
    run(() -> lifecycle.wake(broker));
  }

  /**
   * Holds what a broker hears from the leaders it follows, so that its replicas stay as they are.
   * It stays in the cluster, and in the ISR until {@code replica.lag.time.max.ms} have passed.
   */
  public void hold(int follower) {
    run(() -> node(follower).holdReplication(true));
  }

  /**
   * Ends {@link #hold}, also of single partitions: the broker hears what was held, unless its
   * sender was killed since.
   */
  public void release(int follower) {
    run(() -> node(follower).holdReplication(false));
  }

  /**
   * Lets a held follower hear one answer of each leader, once there is one; it may be without
   * records.
   */
  public void step(int follower) {
    boolean unused =
        waitFor(
            () -> call(() -> node(follower).stepReplication()),
            stepped -> stepped,
            "an answer to held broker " + follower);
  }

  /** Holds one partition as {@link #hold(int)} does all; its other replicas go on. */
  public void hold(int follower, String topic, int partition) {
    new HeldReplica(this, follower, topic, partition).hold(true);
  }

  /** Ends the hold of one partition. */
  public void release(int follower, String topic, int partition) {
    new HeldReplica(this, follower, topic, partition).hold(false);
  }

  /**
   * Lets the next record batch through to a partition that is held; returns when the follower has
   * it.
   */
  public PartitionState step(int follower, String topic, int partition) {
    return new HeldReplica(this, follower, topic, partition).step();
  }

  /**
   * The requests of one API that clients send, to hold, refuse, lose or delay what is answered.
   *
   * @param api its name in Kafka's {@code ApiKeys}, e.g. {@code PRODUCE}
   */
  public ClientRequests requests(String api) {
    String known = call(() -> nodes.any().apiName(api));
    return new ClientRequests(this, disruptions, new RequestFault.Filter(known, null, 0, null));
  }

  String errorName(String error) {
    return call(() -> nodes.any().errorName(error));
  }

  /**
   * Fences the producers of this {@code client.id}, as if a successor had taken their place. The
   * Produce requests of that client id fail with PRODUCER_FENCED until the fault is closed. A
   * transactional producer also loses its epoch and its open transaction for good, as with {@link
   * Transactions#fence}.
   */
  public Fault fenceProducer(String clientId) {
    transactions().fenceClient(clientId);
    return requests("PRODUCE").of(clientId).refuseNext(Integer.MAX_VALUE, "PRODUCER_FENCED");
  }

  /** Holds high watermarks and changes of ISRs. */
  public ReplicationHolds replication() {
    return new ReplicationHolds(this, disruptions);
  }

  /** The network between two nodes, brokers or controllers. */
  public Link link(int broker, int other) {
    Member one = nodes.member(broker);
    Member another = nodes.member(other);
    if (one == another) {
      throw new IllegalArgumentException("a broker has no link to itself; name two");
    }
    return new Link(this, state -> disruptions.link(one, another, state));
  }

  /**
   * The network between a node and all other controllers. Cut off from them a broker may not lead
   * for longer than {@code broker.session.timeout.ms} (9 s), and others are elected.
   */
  public Link linkToControllers(int broker) {
    Member member = nodes.member(broker);
    List<Member> others = nodes.controllers().stream().filter(one -> one != member).toList();
    if (others.isEmpty()) {
      throw new IllegalStateException(
          member.name() + " is its own controller, and the only one; start several");
    }
    return new Link(
        this,
        state -> {
          for (Member controller : others) {
            disruptions.controllerLink(member, controller, state);
          }
        });
  }

  /** The network between a broker and all its clients. */
  public Link linkToClients(int broker) {
    Member member = nodes.broker(broker);
    return new Link(this, state -> disruptions.clients(member, state));
  }

  /** Ends all holds and faults, heals all links and wakes all brokers; none is started. */
  public void heal() {
    run(disruptions::heal);
  }

  /**
   * Has a broker elected as the leader of a partition, in order: it must be in sync. It is the
   * preferred one from then on.
   */
  public void elect(String topic, int partition, int broker) {
    new Election(this, nodes, topic, partition).elect(broker);
  }

  /**
   * Where nobody leads, has any replica elected that is left, whatever it lacks: what the others
   * had beyond it is lost. Returns the new leader.
   */
  public int electUnclean(String topic, int partition) {
    return new Election(this, nodes, topic, partition).electUnclean(view);
  }

  /** The time that applications live by. */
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
    run(
        () -> {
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

  <T> T waitFor(Supplier<T> question, Predicate<T> condition, String what) {
    return waitFor(question, condition, what, seen -> "last saw " + seen);
  }

  <T> T waitFor(
      Supplier<T> question, Predicate<T> condition, String what, Function<T, String> explain) {
    return Patience.await(timeout, question, condition, what, explain);
  }

  /** Ends the cluster and waits for it: no thread, port or temporary file is left. */
  @Override
  public synchronized void close() {
    if (!closed) {
      run(nodes::close);
      closed = true;
    }
  }

  /** Something that is done to the nodes. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** Something that is asked of them. */
  @FunctionalInterface
  interface Question<T> {
    T ask() throws IOException, InterruptedException;
  }

  void run(Action action) {
    boolean unused =
        call(
            () -> {
              action.run();
              return true;
            });
  }

  synchronized <T> T call(Question<T> question) {
    if (closed) {
      throw new IllegalStateException("the cluster is closed; start another one");
    }
    try {
      return question.ask();
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while the cluster was asked", e);
    }
  }
}

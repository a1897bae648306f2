package dev.tidemark.sim.stage;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.TailCopy;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster with one single-partition topic and a dedicated controller. Replication is the
 * only traffic between two brokers, so it can be held back and released frame by frame.
 */
public final class ReplicaStage {
  /**
   * Long enough for a step to take full effect, except for effects that wait for a timer of a
   * second or more.
   */
  private static final long SETTLE_MS = 100;

  /** Long enough for a frame to arrive and be handled. */
  private static final long FRAME_MS = 5;

  /** Longer than a follower's Fetch waits at its leader. */
  private static final long HOLD_MS = 2_000;

  /** Longer than the random delays of a startup. */
  private static final long TIE_BREAK_MS = 10;

  private static final long AWAIT_MS = 60_000;

  public final SimulatedCluster cluster;
  private final StagePlan plan;
  private final TopicClient client;
  private final TopicOperator operator;
  private final List<Link> cuts = new ArrayList<>();
  private final Set<Integer> broken = new TreeSet<>();
  private final List<Link> onHold = new ArrayList<>();
  private boolean hasTransactions;
  private @Nullable PartitionRegistration lastOfKilledController;

  /** One direction between two nodes. */
  private record Link(int from, int to) {
    boolean isBetween(int one, int other) {
      return (from == one && to == other) || (from == other && to == one);
    }
  }

  /** Starts the cluster and creates the topic, and waits until all replicas are in sync. */
  public ReplicaStage(StagePlan plan) throws IOException {
    this(plan, new SimulatedCluster(plan.seed(), null), started -> {});
  }

  /** Uses a cluster without nodes, and shows it to {@code beforeTopic} once they serve. */
  ReplicaStage(StagePlan plan, SimulatedCluster empty, Consumer<SimulatedCluster> beforeTopic)
      throws IOException {
    this.plan = plan;
    List<String> roles = new ArrayList<>(Collections.nCopies(plan.brokers().size(), "broker"));
    roles.add("controller");
    this.cluster = empty.formatted(roles, plan.nodes()).startAll();
    beforeTopic.accept(cluster);
    this.client = new TopicClient(cluster, plan.topic());
    this.operator = new TopicOperator(cluster, plan.topic());
    client.create(1, plan.replicas(), plan.topicConfigs());
    awaitIsr(plan.replicas().stream().sorted().toList());
    settle();
  }

  StagePlan plan() {
    return plan;
  }

  /** The metadata of the running controller. */
  MetadataImage image() {
    NodeInsight insight = node(controller()).insight();
    if (insight == null) {
      throw new AssertionError("the controller is down");
    }
    return insight.applied();
  }

  public String topic() {
    return plan.topic();
  }

  /** Deletes the topic and creates one with the same name, replicas and configs. */
  public void recreateTopic() {
    int broker = anyBroker();
    cluster.delete(broker, plan.topic());
    client.create(broker, plan.replicas(), plan.topicConfigs());
    settle();
  }

  public TopicClient client() {
    return client;
  }

  public TopicOperator operator() {
    return operator;
  }

  /** Creates {@code __transaction_state} with one partition, whose leader coordinates all ids. */
  public void createTransactionLog(List<Integer> replicas, Map<String, String> configs) {
    new TopicClient(cluster, Topic.TRANSACTION_STATE_TOPIC_NAME)
        .create(anyBroker(), replicas, configs);
    hasTransactions = true;
    settle();
  }

  public boolean hasTransactions() {
    return hasTransactions;
  }

  /** The transaction coordinator according to the controller; -1 without one. */
  public int coordinatorOrNone() {
    return hasTransactions ? partition(Topic.TRANSACTION_STATE_TOPIC_NAME).leader : -1;
  }

  int coordinator() {
    int coordinator = coordinatorOrNone();
    if (coordinator < 0) {
      throw new AssertionError("no broker coordinates transactions");
    }
    return coordinator;
  }

  // --- nodes ---

  public String host(int id) {
    return cluster.hostOf(id);
  }

  /** The number of brokers, whose ids start at 1. */
  public int brokers() {
    return plan.brokers().size();
  }

  /** The controller's node id. */
  public int controller() {
    return brokers() + 1;
  }

  public ClusterNode node(int id) {
    return cluster.node(id);
  }

  /** Kills the processes at once, as by kill -9, and drops the held frames from and to them. */
  public void kill(List<Integer> ids) {
    if (ids.contains(controller())) {
      lastOfKilledController = partition();
    }
    delayLaterNodes(ids, TIE_BREAK_MS);
    ids.forEach(id -> node(id).kill());
    ids.forEach(this::dropHeld);
    settle();
    delayLaterNodes(ids, 0);
  }

  /** Cuts the power of the machines at once. */
  public void losePower(List<Integer> ids) {
    ids.forEach(id -> node(id).powerLoss());
    ids.forEach(this::dropHeld);
    settle();
  }

  private void dropHeld(int id) {
    for (int other = 1; other <= controller(); other++) {
      cluster.network.loseHeld(host(id), host(other));
      cluster.network.loseHeld(host(other), host(id));
    }
  }

  /** Starts processes, and waits until they serve. */
  public void start(List<Integer> ids) {
    delayLaterNodes(ids, TIE_BREAK_MS);
    ids.forEach(id -> node(id).start());
    await("broker " + ids + " to serve", () -> ids.stream().allMatch(id -> node(id).isReady()));
    delayLaterNodes(ids, 0);
    settle();
  }

  /**
   * Delays the nodes' links so that they reach the controller in the given order. Otherwise the
   * random delays would decide the leader, and any change to the broker code could change a
   * scenario's pictures.
   */
  private void delayLaterNodes(List<Integer> ids, long stepMs) {
    for (int i = 1; i < ids.size(); i++) {
      cluster.network.distance(host(ids.get(i)), host(controller()), i * stepMs);
    }
  }

  /** Shuts the processes down cleanly, and waits for that. */
  public void stop(List<Integer> ids) {
    ids.forEach(id -> node(id).stop());
    await("broker " + ids + " to stop", () -> ids.stream().allMatch(id -> node(id).isStopped()));
    settle();
  }

  /** Returns a serving broker for admin requests, preferably the leader. */
  public int anyBroker() {
    int leader = partition().leader;
    if (leader > 0 && serves(leader)) {
      return leader;
    }
    for (int id = 1; id <= brokers(); id++) {
      if (serves(id)) {
        return id;
      }
    }
    throw new AssertionError("no broker serves");
  }

  private boolean serves(int id) {
    return node(id).isReady() && !node(id).machine().isFrozen();
  }

  // --- time ---

  /** Advances time until a step has taken effect. */
  public void settle() {
    cluster.scheduler.runForMs(SETTLE_MS);
  }

  /** Advances time until a condition holds, for at most a minute. */
  public void await(String description, BooleanSupplier condition) {
    if (!tryAwait(condition)) {
      throw new AssertionError("timed out after a minute waiting for " + description);
    }
  }

  /** Like {@link #await}, but returns false on a timeout. */
  public boolean tryAwait(BooleanSupplier condition) {
    for (long ms = 0; ms < AWAIT_MS; ms += FRAME_MS) {
      if (condition.getAsBoolean()) {
        return true;
      }
      cluster.scheduler.runForMs(FRAME_MS);
    }
    return condition.getAsBoolean();
  }

  // --- links between brokers ---

  /** Holds replication between all brokers; see {@link #hold(int, int)}. */
  public void hold() {
    for (int one = 1; one <= brokers(); one++) {
      for (int other = one + 1; other <= brokers(); other++) {
        hold(one, other);
      }
    }
  }

  /**
   * Holds each frame between two brokers until it is released. If one of them is the leader, this
   * returns once the follower's next Fetch is held and the leader has no delayed Fetch from it.
   */
  public void hold(int one, int other) {
    onHold.add(new Link(one, other));
    cluster.network.step(host(one), host(other));
    cluster.network.step(host(other), host(one));
    int leader = partition().leader;
    if (leader == one || leader == other) {
      int follower = leader == one ? other : one;
      for (long ms = 0; ms < HOLD_MS && held(follower, leader) == 0; ms += FRAME_MS) {
        cluster.network.passFrame(host(leader), host(follower));
        cluster.scheduler.runForMs(FRAME_MS);
      }
    }
  }

  /** Resumes replication between all brokers, starting with the held frames. */
  public void release() {
    for (int one = 1; one <= brokers(); one++) {
      for (int other = one + 1; other <= brokers(); other++) {
        release(one, other);
      }
    }
  }

  /** Resumes replication between two brokers, starting with the held frames. */
  public void release(int one, int other) {
    onHold.removeIf(link -> link.isBetween(one, other));
    cluster.network.healOneWay(host(one), host(other));
    cluster.network.healOneWay(host(other), host(one));
    settle();
  }

  /** Cuts the link from one node to another. Frames wait until it is healed. */
  public void cut(int from, int to) {
    cuts.add(new Link(from, to));
    cluster.network.cutOneWay(host(from), host(to));
  }

  /** A firewall refuses the controller's connections to a broker until {@link #heal}. */
  public void refuseController(int broker) {
    cuts.add(new Link(controller(), broker));
    cluster.network.refuse(host(controller()), host(broker));
    settle();
  }

  /** Heals all cut links. */
  public void heal() {
    cuts.forEach(link -> cluster.network.healOneWay(host(link.from), host(link.to)));
    cuts.clear();
    settle();
  }

  private long held(int from, int to) {
    return cluster.network.heldFrames(host(from), host(to));
  }

  /** Whether frames between two brokers are being held. */
  public boolean isHeld(int one, int other) {
    return onHold.stream().anyMatch(link -> link.isBetween(one, other));
  }

  /** Delivers a follower's next Fetch request to the leader. */
  public void passFetch(int follower, int leader) {
    pass("a fetch of broker " + follower + " to broker " + leader, follower, leader);
  }

  /** Delivers the leader's next response to the follower. */
  public void passResponse(int leader, int follower) {
    pass("a response of broker " + leader + " to broker " + follower, leader, follower);
  }

  private void pass(String description, int from, int to) {
    await(description, () -> held(from, to) > 0);
    cluster.network.passFrame(host(from), host(to));
    settle();
  }

  /** Delivers one Fetch and its response, without waiting for their other effects. */
  public void passRound(int follower, int leader) {
    cluster.await("a fetch of broker " + follower, () -> held(follower, leader) > 0);
    cluster.network.passFrame(host(follower), host(leader));
    cluster.await("the Fetch response", () -> held(leader, follower) > 0);
    cluster.network.passFrame(host(leader), host(follower));
  }

  // --- state ---

  /** The partition's state on the controller, or its last state if the controller was killed. */
  public PartitionRegistration partition() {
    return partition(plan.topic());
  }

  private PartitionRegistration partition(String name) {
    if (lastOfKilledController != null && !node(controller()).isRunning()) {
      return lastOfKilledController;
    }
    NodeInsight insight = node(controller()).insight();
    TopicImage topic = insight == null ? null : insight.applied().topics().getTopic(name);
    PartitionRegistration partition = topic == null ? null : topic.partitions().get(0);
    if (partition == null) {
      throw new AssertionError("the controller has no topic " + name);
    }
    return partition;
  }

  /** A broker's replica of the partition; null if the broker is down or has none. */
  public @Nullable PartitionReplica replica(int broker) {
    NodeInsight insight = node(broker).insight();
    return insight == null ? null : insight.replica(plan.topic(), 0);
  }

  /** Whether a broker's lease lets it respond as a leader; false if it is down. */
  public boolean hasLease(int broker) {
    NodeInsight insight = node(broker).insight();
    return insight != null && insight.mayServe();
  }

  public List<Integer> isr() {
    return Arrays.stream(partition().isr).sorted().boxed().toList();
  }

  public void awaitIsr(List<Integer> expected) {
    await("the ISR " + expected, () -> isr().equals(expected));
  }

  /** Waits until a broker leads in an epoch, and has applied that change. */
  public void awaitLeader(int leader, int epoch) {
    await(
        "broker " + leader + " to lead in epoch " + epoch,
        () -> partition().leader == leader && partition().leaderEpoch == epoch);
    settle();
  }

  /** Reads a broker's log from its disk. */
  public List<StoredRecord> log(int broker) throws IOException {
    return StoredRecord.of(logBytes(broker));
  }

  public ByteBuffer logBytes(int broker) throws IOException {
    return readDisk(broker, dir -> ReplicaLog.read(dir, plan.topic(), 0));
  }

  /** Makes all of a broker's operations on its replica's files fail, or work again. */
  public void breakDisk(int broker, boolean isBroken) {
    if (isBroken) {
      broken.add(broker);
    } else {
      broken.remove(broker);
    }
    applyFaults(broker);
    settle();
  }

  private void applyFaults(int broker) {
    node(broker)
        .machine()
        .disk()
        .faults()
        .failUnder(
            broken.contains(broker)
                ? node(broker).metadataLogDir().path() + "/" + dirName()
                : null);
  }

  /** Reads from a log directory. */
  @FunctionalInterface
  private interface DiskRead<T> {
    T from(Directory logDir) throws IOException;
  }

  /** Reads from a broker's disk with its faults suspended. */
  private <T> T readDisk(int broker, DiskRead<T> read) throws IOException {
    node(broker).machine().disk().faults().failUnder(null);
    try {
      return read.from(node(broker).metadataLogDir());
    } finally {
      applyFaults(broker);
    }
  }

  public String dirName() {
    return plan.topic() + "-0";
  }

  /** Removes the last bytes of a file of a broker's replica; its process must not run. */
  public void tear(int broker, String file, int bytes) throws IOException {
    Directory dir = node(broker).metadataLogDir().directory(dirName());
    try (LogFile torn = dir.open(file, Directory.OpenMode.READ_WRITE)) {
      torn.truncate(Math.max(0, torn.size() - bytes));
    }
  }

  /** Flips bits in the first record of a broker's replica; its process must not run. */
  public void damage(int broker) throws IOException {
    if (!logBytes(broker).hasRemaining()) {
      throw new AssertionError("broker " + broker + " has no record");
    }
    Directory dir = node(broker).metadataLogDir().directory(dirName());
    String first =
        Collections.min(dir.list().stream().filter(name -> name.endsWith(".log")).toList());
    node(broker).machine().disk().rot(dir.path() + "/" + first, BatchHeader.SIZE + 1);
  }

  /** Deletes the partition directory of a broker's replica; its process must not run. */
  public void remove(int broker) throws IOException {
    node(broker).metadataLogDir().delete(dirName());
  }

  /** The tails that a broker truncated because they diverged from its leader's log. */
  public List<LostTail> lostTails(int broker) throws IOException {
    return readDisk(broker, this::lostTails);
  }

  private List<LostTail> lostTails(Directory logDir) throws IOException {
    if (!logDir.list().contains(dirName())) {
      return List.of();
    }
    Directory dir = logDir.directory(dirName());
    if (!dir.exists(TailCopy.LIST)) {
      return List.of();
    }
    String list = new String(dir.readAll(TailCopy.LIST), StandardCharsets.UTF_8);
    List<LostTail> tails = new ArrayList<>();
    for (String line : list.lines().skip(2).toList()) {
      tails.add(LostTail.parse(line, dir));
    }
    return Collections.unmodifiableList(tails);
  }
}

package dev.tidemark.sim.stage;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.TailCopy;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.BatchHeader;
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
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * A topic of one partition on whole brokers, and a controller that is a node of its own: what
 * passes between two brokers is replication and nothing else, so that it can be held back and let
 * go frame by frame.
 */
public final class ReplicaStage {
  /** Enough for all that a step sets off, except what waits for a timer of a second or more. */
  private static final long SETTLE_MS = 100;

  /** Within this a frame moves on, and what it sets off at the other end is done. */
  private static final long FRAME_MS = 5;

  /** Longer than a follower's fetch waits at its leader. */
  private static final long HOLD_MS = 2_000;

  /** Longer than the drawn delays of a start. */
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

  /** A stage on which all replicas are in sync and nothing is written yet. */
  public ReplicaStage(StagePlan plan) throws IOException {
    this.plan = plan;
    List<String> roles = new ArrayList<>(Collections.nCopies(plan.brokers().size(), "broker"));
    roles.add("controller");
    this.cluster =
        new SimulatedCluster(plan.seed(), null).formatted(roles, plan.nodes()).startAll();
    this.client = new TopicClient(cluster, plan.topic());
    this.operator = new TopicOperator(cluster, plan.topic());
    client.create(1, plan.replicas(), plan.topicSettings());
    awaitIsr(plan.replicas().stream().sorted().toList());
    settle();
  }

  public String topic() {
    return plan.topic();
  }

  /** Deletes the topic and creates one with the same name, replicas and configs. */
  public void recreateTopic() {
    int broker = anyBroker();
    cluster.delete(broker, plan.topic());
    client.create(broker, plan.replicas(), plan.topicSettings());
    settle();
  }

  /** Whoever asks brokers something about the topic. */
  public TopicClient client() {
    return client;
  }

  /** Whoever changes the topic and its partition. */
  public TopicOperator operator() {
    return operator;
  }

  /** Creates {@code __transaction_state} with one partition, whose leader coordinates all ids. */
  public void createTransactionLog(List<Integer> replicas, Map<String, String> settings) {
    new TopicClient(cluster, Topic.TRANSACTION_STATE_TOPIC_NAME)
        .create(anyBroker(), replicas, settings);
    hasTransactions = true;
    settle();
  }

  public boolean hasTransactions() {
    return hasTransactions;
  }

  /** The transaction coordinator as the controller has it; -1 without one. */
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

  public static String host(int id) {
    return "n" + id;
  }

  /** How many brokers there are: 1 to this. */
  public int brokers() {
    return plan.brokers().size();
  }

  /** The controller's node. */
  public int controller() {
    return brokers() + 1;
  }

  public ClusterNode node(int id) {
    return cluster.node(id);
  }

  /** The processes end at once as by kill -9, and what is on its way from and to them is lost. */
  public void kill(List<Integer> ids) {
    if (ids.contains(controller())) {
      lastOfKilledController = partition();
    }
    delayLaterNodes(ids, TIE_BREAK_MS);
    ids.forEach(id -> node(id).kill());
    ids.forEach(this::loseHeld);
    settle();
    delayLaterNodes(ids, 0);
  }

  /** The machines lose power at once. */
  public void losePower(List<Integer> ids) {
    ids.forEach(id -> node(id).powerLoss());
    ids.forEach(this::loseHeld);
    settle();
  }

  private void loseHeld(int id) {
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
   * Lets the controller hear of the nodes in the order in which they are named. Otherwise the drawn
   * delays decide who leads, and any change to the broker could change a scenario's pictures.
   */
  private void delayLaterNodes(List<Integer> ids, long stepMs) {
    for (int i = 1; i < ids.size(); i++) {
      cluster.network.distance(host(ids.get(i)), host(controller()), i * stepMs);
    }
  }

  /** Lets processes stop in order, and waits until they have. */
  public void stop(List<Integer> ids) {
    ids.forEach(id -> node(id).stop());
    await("broker " + ids + " to stop", () -> ids.stream().allMatch(id -> node(id).isStopped()));
    settle();
  }

  /** A broker that serves and can be asked by an operator: the leader, if it does. */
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

  /** Lets happen what a step sets off. */
  public void settle() {
    cluster.scheduler.runForMs(SETTLE_MS);
  }

  /** Lets time pass until something is so, at most a minute. */
  public void await(String what, BooleanSupplier condition) {
    if (!reaches(condition)) {
      throw new AssertionError("waited a minute in vain for " + what);
    }
  }

  /** The same; false if it was in vain. */
  public boolean reaches(BooleanSupplier condition) {
    for (long ms = 0; ms < AWAIT_MS; ms += FRAME_MS) {
      if (condition.getAsBoolean()) {
        return true;
      }
      cluster.scheduler.runForMs(FRAME_MS);
    }
    return condition.getAsBoolean();
  }

  // --- what passes between brokers ---

  /** All replication waits from now on, as by {@link #hold(int, int)}. */
  public void hold() {
    for (int one = 1; one <= brokers(); one++) {
      for (int other = one + 1; other <= brokers(); other++) {
        hold(one, other);
      }
    }
  }

  /**
   * From now on each frame between two brokers waits to be let go. If one follows the other, its
   * next fetch is on its way then, and nothing of it is at the leader.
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

  /** All replication goes on, beginning with what was held back. */
  public void release() {
    for (int one = 1; one <= brokers(); one++) {
      for (int other = one + 1; other <= brokers(); other++) {
        release(one, other);
      }
    }
  }

  /** Frames between two brokers pass again, beginning with those that were held back. */
  public void release(int one, int other) {
    onHold.removeIf(link -> link.isBetween(one, other));
    cluster.network.healOneWay(host(one), host(other));
    cluster.network.healOneWay(host(other), host(one));
    settle();
  }

  /** From now on nothing gets from one node to another; it waits on its way. */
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

  /** All links that were cut are whole again. */
  public void heal() {
    cuts.forEach(link -> cluster.network.healOneWay(host(link.from), host(link.to)));
    cuts.clear();
    settle();
  }

  private long held(int from, int to) {
    return cluster.network.heldFrames(host(from), host(to));
  }

  /** Whether frames between two brokers wait to be let go. */
  public boolean isHeld(int one, int other) {
    return onHold.stream().anyMatch(link -> link.isBetween(one, other));
  }

  /** Lets the next fetch of a follower arrive at the leader. */
  public void passFetch(int follower, int leader) {
    pass("a fetch of broker " + follower + " to broker " + leader, follower, leader);
  }

  /** Lets the leader's next answer arrive. */
  public void passAnswer(int leader, int follower) {
    pass("an answer of broker " + leader + " to broker " + follower, leader, follower);
  }

  private void pass(String what, int from, int to) {
    await(what, () -> held(from, to) > 0);
    cluster.network.passFrame(host(from), host(to));
    settle();
  }

  /** A fetch and its answer, without waiting for what else they set off. */
  public void passRound(int follower, int leader) {
    cluster.await("a fetch of broker " + follower, () -> held(follower, leader) > 0);
    cluster.network.passFrame(host(follower), host(leader));
    cluster.await("the answer to it", () -> held(leader, follower) > 0);
    cluster.network.passFrame(host(leader), host(follower));
  }

  // --- what is there ---

  /** The partition as the controller has it, or had it when it was killed. */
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
      throw new AssertionError("the controller knows no topic " + name);
    }
    return partition;
  }

  /** What a broker's process has of the partition; null if it has no process or no replica. */
  public @Nullable PartitionReplica replica(int broker) {
    NodeInsight insight = node(broker).insight();
    return insight == null ? null : insight.replica(plan.topic(), 0);
  }

  /** Whether a broker may answer clients as a leader now; false if it has no process. */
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

  /** Waits until a broker leads in an epoch, and knows it. */
  public void awaitLeader(int leader, int epoch) {
    await(
        "broker " + leader + " to lead in epoch " + epoch,
        () -> partition().leader == leader && partition().leaderEpoch == epoch);
    settle();
  }

  /** What lies in a broker's log, read from its disk. */
  public List<StoredRecord> log(int broker) throws IOException {
    return StoredRecord.of(logBytes(broker));
  }

  public ByteBuffer logBytes(int broker) throws IOException {
    return look(broker, folder -> ReplicaLog.read(folder, plan.topic(), 0));
  }

  /** From now on all fails that a broker does with the files of its replica, or nothing does. */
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
            broken.contains(broker) ? node(broker).folder().path() + "/" + folderName() : null);
  }

  /** Something that is read from the folder of a replica. */
  @FunctionalInterface
  private interface Look<T> {
    T at(Directory dataFolder) throws IOException;
  }

  /** Who looks from outside is not concerned by faults of the disk. */
  private <T> T look(int broker, Look<T> look) throws IOException {
    node(broker).machine().disk().faults().failUnder(null);
    try {
      return look.at(node(broker).folder());
    } finally {
      applyFaults(broker);
    }
  }

  public String folderName() {
    return plan.topic() + "-0";
  }

  /** Removes the last bytes of a file of a broker's replica; its process must not run. */
  public void tear(int broker, String file, int bytes) throws IOException {
    Directory folder = node(broker).folder().directory(folderName());
    try (LogFile torn = folder.open(file, Directory.OpenMode.READ_WRITE)) {
      torn.truncate(Math.max(0, torn.size() - bytes));
    }
  }

  /** Flips bits in the first record of a broker's replica; its process must not run. */
  public void damage(int broker) throws IOException {
    if (!logBytes(broker).hasRemaining()) {
      throw new AssertionError("broker " + broker + " has no record");
    }
    Directory folder = node(broker).folder().directory(folderName());
    String first =
        Collections.min(folder.list().stream().filter(name -> name.endsWith(".log")).toList());
    node(broker).machine().disk().rot(folder.path() + "/" + first, BatchHeader.SIZE + 1);
  }

  /** Deletes the folder of a broker's replica; its process must not run. */
  public void remove(int broker) throws IOException {
    node(broker).folder().delete(folderName());
  }

  /** What a broker has cut from its log because its leader had something else there. */
  public List<LostTail> lostTails(int broker) throws IOException {
    return look(broker, this::lostTails);
  }

  private List<LostTail> lostTails(Directory dataFolder) throws IOException {
    if (!dataFolder.list().contains(folderName())) {
      return List.of();
    }
    Directory folder = dataFolder.directory(folderName());
    if (!folder.exists(TailCopy.LIST)) {
      return List.of();
    }
    String list = new String(folder.readAll(TailCopy.LIST), StandardCharsets.UTF_8);
    List<LostTail> tails = new ArrayList<>();
    for (String line : list.lines().skip(2).toList()) {
      tails.add(LostTail.parse(line, folder));
    }
    return tails;
  }
}

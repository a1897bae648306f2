package dev.tidemark.testkit.spi;

import dev.tidemark.testkit.ApiTraffic;
import dev.tidemark.testkit.GroupState;
import dev.tidemark.testkit.LostTail;
import dev.tidemark.testkit.StoredRecord;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node that runs. Any thread may use it, one at a time. */
public interface EngineNode {
  /** The port of its first listener. */
  int port();

  /** The port of its HTTP listener; 0 without one. */
  int httpPort();

  /** The first part of {@link #stop}: hands leaderships over while its controller still runs. */
  void leave() throws IOException, InterruptedException;

  /** Stops in order and waits for it. */
  void stop() throws IOException, InterruptedException;

  /** Does nothing any more; the first part of {@link #kill}. */
  void crash();

  /** Ends at once, without a clean stop; what was written stays. */
  void kill() throws IOException, InterruptedException;

  /** Does nothing until {@link #wake}, and is not to be asked anything meanwhile. */
  void freeze() throws IOException, InterruptedException;

  /** Goes on; without effect on one that is not frozen. */
  void wake();

  boolean isFrozen();

  // ---- links and requests

  /** From now on answers of other brokers reach its followers ({@code false}) or wait. */
  void holdReplication(boolean holds) throws IOException, InterruptedException;

  /** The same for one partition; false when this node has no replica of it. */
  boolean holdPartition(String topic, int partition, boolean holds)
      throws IOException, InterruptedException;

  /** Lets one answer of each leader through that waits; false when none does. */
  boolean stepReplication() throws IOException, InterruptedException;

  /** Lets the next batch through to a partition that is held; false when it is not held. */
  boolean stepPartition(String topic, int partition) throws IOException, InterruptedException;

  /** Forgets what a broker that has ended had sent and is held here. */
  void dropHeldFrom(int port) throws IOException, InterruptedException;

  /** How well it hears those it calls at these ports, and they it. */
  void links(Set<Integer> ports, LinkState state) throws IOException, InterruptedException;

  /** How well it hears its clients, and they it. */
  void clientLinks(LinkState state) throws IOException, InterruptedException;

  /** All that happens to requests from now on; what none holds any more is answered. */
  void intercept(Interception all) throws IOException, InterruptedException;

  /** While held, its transaction coordinator sends no markers. */
  void holdMarkers(boolean holds) throws IOException, InterruptedException;

  /** Puts the clock of applications forward, and does what has fallen due. */
  void advanceTime(long ms) throws IOException, InterruptedException;

  /** Sets the wall clock of applications back to the real time. */
  void resetTime();

  /** Puts the clock forward by which replicas lag, and looks at who is in sync. */
  void advanceReplicaLag(long ms) throws IOException, InterruptedException;

  /** Puts the clock of heartbeats, leases and elections forward, also that of a frozen node. */
  void moveControlClock(long ms);

  /** Returns when what is due by that clock is done, and what had come over sockets was read. */
  void catchUpWithControlClock() throws IOException, InterruptedException;

  /** The API's name as Kafka writes it; refuses one that there is not. */
  String apiName(String name);

  /** The error's name as Kafka writes it; refuses one that there is not. */
  String errorName(String name);

  // ---- what it knows

  /** What this node knows of a partition; null when it knows of none. */
  @Nullable KnownPartition partition(String topic, int partition)
      throws IOException, InterruptedException;

  /** Some records of its replica, from that offset on; none at the end of the log. */
  List<WithContent<StoredRecord>> records(String topic, int partition, long startOffset)
      throws IOException, InterruptedException;

  /** How much it was asked, by API and client, in the order in which they came. */
  List<ApiTraffic> traffic() throws IOException, InterruptedException;

  /** The lost tails that it lists. */
  List<LostTail> lostTails() throws IOException;

  /** A group; null when this node does not coordinate it. */
  @Nullable GroupState group(String groupId) throws IOException;

  /** A group's committed offset, from its coordinator; -1 if there is none. */
  long committedOffset(String groupId, String topic, int partition) throws IOException;

  /** The epoch in which its controller leads the metadata quorum; -1 if it does not. */
  int quorumEpoch(int nodeId, int controllerPort) throws IOException;

  /** Which records of its replica a {@code read_committed} consumer skips; null without one. */
  @Nullable TransactionIndex transactionIndex(String topic, int partition)
      throws IOException, InterruptedException;

  /** Kafka's name of a transaction's state; null unless this node is its loaded coordinator. */
  @Nullable String transactionState(String transactionalId) throws IOException;

  /** Its transactional ids in PrepareCommit or PrepareAbort; null while it loads some. */
  @Nullable Set<String> preparedTransactions() throws IOException;

  // ---- what the cluster is asked for over it

  /** Has the cluster create a topic. */
  void createTopic(String name, int partitions, int replicas, Map<String, String> configs)
      throws IOException;

  /** The names of all topics that this node knows, Kafka's own among them. */
  Set<String> topics() throws IOException, InterruptedException;

  /** Has the cluster delete topics. */
  void deleteTopics(Set<String> names) throws IOException;

  /** Sets a config for all brokers. */
  void alterClusterConfig(String key, String value) throws IOException;

  /** Forgets the lost tails. */
  void dropLostTails() throws IOException;

  /** Has a member leave a group that this node coordinates. */
  void removeMember(String groupId, String memberId) throws IOException;

  /** Has a group that this node coordinates assign its partitions anew. */
  void rebalance(String groupId) throws IOException;

  /** Makes the first of these replicas the preferred leader. */
  void reorderReplicas(String topic, int partition, List<Integer> replicas) throws IOException;

  /** Has the preferred leader elected, or any replica that is left. */
  void elect(String topic, int partition, boolean unclean) throws IOException;

  /** Sends FindCoordinator, which creates the coordinators' topic on first use. */
  void findCoordinator(String key, boolean transactional) throws IOException;

  /** Sends InitProducerId as a successor would; returns the name of the response's error. */
  String initProducerId(String transactionalId) throws IOException;

  /** Removes the registration of a broker that has ended. */
  void unregisterBroker(int id) throws IOException;
}

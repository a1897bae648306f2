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

/** A running node. Any thread may use it, one at a time. */
public interface EngineNode {
  /** The port of its first listener. */
  int port();

  /** The port of its HTTP listener; 0 without one. */
  int httpPort();

  /** The port of its schema registry; 0 without one. */
  int schemasPort();

  /**
   * Runs the controlled shutdown, the first part of {@link #stop}, while the controller is still
   * running.
   */
  void leave() throws IOException, InterruptedException;

  /** Shuts down cleanly and waits for it. */
  void stop() throws IOException, InterruptedException;

  /** Stops all processing; the first part of {@link #kill}. */
  void crash();

  /** Stops immediately, without a clean shutdown. Written data is kept. */
  void kill() throws IOException, InterruptedException;

  /** Pauses the node until {@link #wake}. It must not be queried meanwhile. */
  void freeze() throws IOException, InterruptedException;

  /** Resumes a frozen node. Does nothing if it is not frozen. */
  void wake();

  boolean isFrozen();

  // ---- links and requests

  /** Holds or releases the responses from leaders to this node's followers. */
  void holdReplication(boolean holds) throws IOException, InterruptedException;

  /** Holds or releases one partition. Returns false if this node has no replica of it. */
  boolean holdPartition(String topic, int partition, boolean holds)
      throws IOException, InterruptedException;

  /** Delivers one held response from each leader. Returns false if none is waiting. */
  boolean stepReplication() throws IOException, InterruptedException;

  /** Delivers the next batch of a held partition. Returns false if it is not held. */
  boolean stepPartition(String topic, int partition) throws IOException, InterruptedException;

  /** Drops the held responses of a killed broker. */
  void dropHeldFrom(int port) throws IOException, InterruptedException;

  /** Sets the state of this node's connections to these ports, in both directions. */
  void links(Set<Integer> ports, LinkState state) throws IOException, InterruptedException;

  /** Sets the state of this node's client connections, in both directions. */
  void clientLinks(LinkState state) throws IOException, InterruptedException;

  /**
   * Replaces the current faults, holds and histories. Responses that are not held any more are
   * sent.
   */
  void intercept(Interception all) throws IOException, InterruptedException;

  /**
   * Holds or releases markers. While they are held, this node's transaction coordinator sends none.
   */
  void holdMarkers(boolean holds) throws IOException, InterruptedException;

  /** Advances the application clock, and runs the timers that become due. */
  void advanceTime(long ms) throws IOException, InterruptedException;

  /** Resets the application wall clock to the real time. */
  void resetTime();

  /** Advances the replica lag clock, and checks the ISRs. */
  void advanceReplicaLag(long ms) throws IOException, InterruptedException;

  /** Advances the clock of heartbeats, leases and elections, even on a frozen node. */
  void moveControlClock(long ms);

  /**
   * Waits until the timers that are due by the control clock have run, and received data has been
   * read.
   */
  void catchUpWithControlClock() throws IOException, InterruptedException;

  /** Returns Kafka's spelling of an API name. Rejects an unknown name. */
  String apiName(String name);

  /** Returns Kafka's spelling of an error name. Rejects an unknown name. */
  String errorName(String name);

  // ---- inspection

  /** Returns this node's view of a partition, or null if it is not in the node's metadata. */
  @Nullable KnownPartition partition(String topic, int partition)
      throws IOException, InterruptedException;

  /** Returns some records of the local replica from this offset on; empty at the log end. */
  List<WithContent<StoredRecord>> records(String topic, int partition, long startOffset)
      throws IOException, InterruptedException;

  /** Returns the request counts by API and client, in order of first arrival. */
  List<ApiTraffic> traffic() throws IOException, InterruptedException;

  /** Returns the lost tails that this broker lists. */
  List<LostTail> lostTails() throws IOException;

  /** Returns a group, or null if this node is not its coordinator. */
  @Nullable GroupState group(String groupId) throws IOException;

  /** A group's committed offset, from its coordinator; -1 if there is none. */
  long committedOffset(String groupId, String topic, int partition) throws IOException;

  /** The epoch in which this node leads the metadata quorum; -1 if it does not lead. */
  int quorumEpoch(int nodeId, int controllerPort) throws IOException;

  /**
   * Describes which records of the local replica a {@code read_committed} consumer skips; null if
   * this node has no replica.
   */
  @Nullable TransactionIndex transactionIndex(String topic, int partition)
      throws IOException, InterruptedException;

  /**
   * Kafka's name of a transaction's state; null unless this node is the id's coordinator and has
   * finished loading.
   */
  @Nullable String transactionState(String transactionalId) throws IOException;

  /**
   * The transactional ids that this node coordinates and that are in PrepareCommit or PrepareAbort;
   * null while the coordinator is loading.
   */
  @Nullable Set<String> preparedTransactions() throws IOException;

  // ---- admin requests

  /** Creates a topic. */
  void createTopic(String name, int partitions, int replicas, Map<String, String> configs)
      throws IOException;

  /** Returns the names of all topics in this node's metadata, including internal ones. */
  Set<String> topics() throws IOException, InterruptedException;

  /** Deletes those of the topics that exist. */
  void deleteTopics(Set<String> names) throws IOException;

  /** Makes a mirror writable; throws IllegalArgumentException for another topic. */
  void promote(String topic) throws IOException, InterruptedException;

  /** Sets a config for all brokers. */
  void alterClusterConfig(String key, String value) throws IOException;

  void alterGroupConfig(String groupId, String key, String value) throws IOException;

  /** Whether this broker has applied a group's config. */
  boolean hasGroupConfig(String groupId, String key, String value)
      throws IOException, InterruptedException;

  /** Ends a share group's locks in the partitions that this broker leads. */
  void expireShareLocks(String groupId) throws IOException, InterruptedException;

  /** The broker that stores a share group's progress in a partition; -1 if there is none. */
  int shareCoordinator(String groupId, String topic, int partition)
      throws IOException, InterruptedException;

  /** A share group's lag, from its group coordinator; -1 if it is not known. */
  long shareLag(String groupId, String topic, int partition) throws IOException;

  /** Drops this broker's lost tails. */
  void dropLostTails() throws IOException;

  /** Removes a member from a group that this node coordinates. */
  void removeMember(String groupId, String memberId) throws IOException;

  /** Triggers a rebalance of a group that this node coordinates. */
  void rebalance(String groupId) throws IOException;

  /** Makes the first of these replicas the preferred leader. */
  void reorderReplicas(String topic, int partition, List<Integer> replicas) throws IOException;

  /** Runs a preferred or an unclean leader election. */
  void elect(String topic, int partition, boolean unclean) throws IOException;

  /** Sends FindCoordinator, which creates the coordinators' topic on first use. */
  void findCoordinator(String key, boolean transactional) throws IOException;

  /** Sends InitProducerId as a successor would; returns the name of the response's error. */
  String initProducerId(String transactionalId) throws IOException;

  /** Removes the registration of a stopped broker. */
  void unregisterBroker(int id) throws IOException;
}

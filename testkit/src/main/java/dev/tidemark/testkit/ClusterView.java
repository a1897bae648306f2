package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.KnownPartition;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Combines the state of the running brokers. Frozen brokers are skipped. */
final class ClusterView {
  private final ClusterNodes nodes;

  ClusterView(ClusterNodes nodes) {
    this.nodes = nodes;
  }

  /** A query of one broker. */
  @FunctionalInterface
  private interface NodeQuery<T> {
    T run(EngineNode node) throws IOException, InterruptedException;
  }

  private <T> List<T> collect(NodeQuery<List<T>> query) throws IOException, InterruptedException {
    List<T> all = new ArrayList<>();
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.awake();
      if (node != null) {
        all.addAll(query.run(node));
      }
    }
    return List.copyOf(all);
  }

  /** Returns the partition's state, or empty if no running broker has it in its metadata. */
  Optional<PartitionState> partition(String topic, int partition)
      throws IOException, InterruptedException {
    KnownPartition committed = null;
    KnownPartition.Replica leaderReplica = null;
    int leader = PartitionState.NOBODY;
    List<ReplicaState> replicas = new ArrayList<>();
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.awake();
      KnownPartition known = node == null ? null : node.partition(topic, partition);
      committed = known == null ? committed : known;
      KnownPartition.Replica replica = known == null ? null : known.replica();
      if (replica == null) {
        continue;
      }
      replicas.add(new ReplicaState(broker.id(), replica.logEndOffset(), replica.highWatermark()));
      if (replica.leads()
          && (leaderReplica == null || replica.leaderEpoch() > leaderReplica.leaderEpoch())) {
        leader = broker.id();
        leaderReplica = replica;
      }
    }
    return committed == null
        ? Optional.empty()
        : Optional.of(
            new PartitionState(
                topic,
                partition,
                leader,
                leaderReplica == null ? -1 : leaderReplica.leaderEpoch(),
                committed.assigned(),
                leaderReplica == null ? List.of() : leaderReplica.inSync(),
                committed.eligible(),
                List.copyOf(replicas)));
  }

  /** Whether a partition has a leader, and every replica on a running broker is in sync. */
  boolean areRunningReplicasInSync(PartitionState state) {
    return state.hasLeader()
        && state.assigned().stream()
            .filter(id -> nodes.broker(id).awake() != null)
            .allMatch(state.inSync()::contains);
  }

  /** Whether every running broker that is assigned a replica has created it. */
  boolean doRunningReplicasExist(PartitionState state) {
    List<Integer> existing = state.replicas().stream().map(ReplicaState::brokerId).toList();
    return state.assigned().stream()
        .filter(id -> nodes.broker(id).awake() != null)
        .allMatch(existing::contains);
  }

  /** Describes a partition for a timeout message. */
  String describe(String topic, int partition) throws IOException, InterruptedException {
    List<Integer> down =
        nodes.brokers().stream().filter(broker -> broker.awake() == null).map(Member::id).toList();
    if (down.size() == nodes.brokers().size()) {
      return "no broker is running";
    }
    Optional<PartitionState> state = partition(topic, partition);
    if (state.isPresent()) {
      return "its state is "
          + state.get()
          + (down.isEmpty() ? "" : "; brokers " + down + " are down or frozen");
    }
    int count = partitionCount(topic);
    return count == 0
        ? "no such topic; the topics are " + new TreeSet<>(nodes.any().topics())
        : "no such partition; the topic has 0 to " + (count - 1);
  }

  /** Returns the leader in a broker's metadata, whether or not that leader is running. */
  int electedLeader(String topic, int partition) throws IOException, InterruptedException {
    KnownPartition known = nodes.any().partition(topic, partition);
    return known == null ? PartitionState.NOBODY : known.electedLeader();
  }

  int partitionCount(String topic) throws IOException, InterruptedException {
    int count = 0;
    while (nodes.any().partition(topic, count) != null) {
      count++;
    }
    return count;
  }

  /** Returns the records of one replica below {@code endOffset}. */
  List<WithContent<StoredRecord>> records(
      EngineNode node, String topic, int partition, long endOffset)
      throws IOException, InterruptedException {
    List<WithContent<StoredRecord>> all = new ArrayList<>();
    long next = 0;
    while (next < endOffset) {
      List<WithContent<StoredRecord>> page = node.records(topic, partition, next);
      page.stream().filter(one -> one.record().offset() < endOffset).forEach(all::add);
      next = page.isEmpty() ? endOffset : page.get(page.size() - 1).record().offset() + 1;
    }
    return List.copyOf(all);
  }

  List<LostTail> lostTails() throws IOException, InterruptedException {
    return collect(EngineNode::lostTails);
  }

  List<ApiTraffic> traffic() throws IOException, InterruptedException {
    return collect(EngineNode::traffic);
  }

  /** Returns the running controller that leads the highest epoch, or -1 if none leads. */
  int activeController() throws IOException {
    List<Member> voters = nodes.controllers();
    int active = PartitionState.NOBODY;
    int newestEpoch = -1;
    for (Member voter : voters) {
      EngineNode node = voter.awake();
      if (node != null) {
        int epoch = voters.size() == 1 ? 0 : node.quorumEpoch(voter.id(), voter.controllerPort());
        if (epoch > newestEpoch) {
          newestEpoch = epoch;
          active = voter.id();
        }
      }
    }
    return active;
  }

  /** Returns the group's coordinator, or null if there is none. */
  @Nullable EngineNode coordinator(String groupId) throws IOException {
    int id = coordinatorId(groupId);
    return id == PartitionState.NOBODY ? null : nodes.broker(id).awake();
  }

  /** Like {@link #coordinatorId}, but first creates the offsets topic if it does not exist yet. */
  int findCoordinator(String groupId) throws IOException {
    nodes.any().findCoordinator(groupId, false);
    return coordinatorId(groupId);
  }

  private int coordinatorId(String groupId) throws IOException {
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.awake();
      if (node != null && node.group(groupId) != null) {
        return broker.id();
      }
    }
    return PartitionState.NOBODY;
  }
}

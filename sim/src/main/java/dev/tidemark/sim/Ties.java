package dev.tidemark.sim;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.check.ReplicaLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Breaks the ties that a forged record can cause. If another fault has made one of three replicas a
 * copy, each side may have one vote (decision 0038), and only an operator can decide. A difference
 * that the brokers could decide is left to them.
 */
final class Ties {
  /** How long a leader must have reported that there is no majority, while all nodes serve. */
  private static final long PATIENCE_MS = 10_000;

  private final SimulatedCluster cluster;
  private final Supplier<PartitionRegistration> state;
  private final String topic;
  private final long forgedOffset;
  private long undecidedSinceMs = Long.MAX_VALUE;
  private boolean isReplacing;

  /**
   * The forged record is in the topic's first partition, whose committed state {@code state} gives.
   */
  Ties(
      SimulatedCluster cluster,
      Supplier<PartitionRegistration> state,
      String topic,
      long forgedOffset) {
    this.cluster = cluster;
    this.state = state;
    this.topic = topic;
    this.forgedOffset = forgedOffset;
  }

  /** Call periodically, and only while no new fault can stop or start a node. */
  void breakIfDue() {
    long nowMs = cluster.violations.nowMs();
    ClusterNode follower = isReplacing ? null : followerWithoutMajority();
    undecidedSinceMs = follower == null ? nowMs : Math.min(undecidedSinceMs, nowMs);
    if (follower != null && nowMs - undecidedSinceMs >= PATIENCE_MS && isTied()) {
      isReplacing = true;
      cluster.runbook.breakTie(follower, topic + "-0", () -> isReplacing = false);
    }
  }

  /** The follower that {@code doctor} would name, once it has left the ISR. */
  private @Nullable ClusterNode followerWithoutMajority() {
    int leaderId = state.get().leader;
    NodeInsight leader = leaderId < 0 ? null : cluster.node(leaderId).insight();
    if (leader == null
        || !cluster.all().stream().allMatch(node -> node.isReady() && !node.isShuttingDown())) {
      return null;
    }
    return leader.differences().stream()
        .filter(one -> one.topic().equals(topic) && one.partition() == 0)
        .filter(one -> one.state() == ReplicaDifference.State.NO_MAJORITY)
        .filter(one -> !Replicas.contains(state.get().isr, one.brokerId()))
        .map(one -> cluster.node(one.brokerId()))
        .findFirst()
        .orElse(null);
  }

  /** Whether the replicas' files hold two values of the record, with equally many votes. */
  private boolean isTied() {
    Map<Content, List<PartitionReplica>> byValue = new LinkedHashMap<>();
    for (int id : state.get().replicas) {
      NodeInsight insight = cluster.node(id).insight();
      PartitionReplica replica = insight == null ? null : insight.replica(topic, 0);
      Content value = storedValue(cluster.node(id));
      if (replica == null || value == null) {
        return false;
      }
      byValue.computeIfAbsent(value, any -> new ArrayList<>()).add(replica);
    }
    List<List<PartitionReplica>> sides = List.copyOf(byValue.values());
    return sides.size() == 2
        && votes(sides.get(0), sides.get(1)) == votes(sides.get(1), sides.get(0));
  }

  /** Copies add no vote against an original. */
  private long votes(List<PartitionReplica> side, List<PartitionReplica> other) {
    return originals(other, side) == 0 ? side.size() : Math.max(1, originals(side, other));
  }

  /** A copy counts as an original against its own source. */
  private long originals(List<PartitionReplica> side, List<PartitionReplica> other) {
    return side.stream()
        .map(replica -> replica.marks().copied())
        .filter(copied ->
            copied.endOffset() <= forgedOffset
                || other.stream().anyMatch(one -> one.brokerId() == copied.sourceId()))
        .count();
  }

  /** A forgery changes the last header of a record that has headers. */
  private record Content(ByteBuffer value, List<StoredRecords.StoredHeader> headers) {}

  private @Nullable Content storedValue(ClusterNode node) {
    try {
      for (StoredRecords.Stored record :
          StoredRecords.of(ReplicaLog.read(node.logDirOf(topic + "-0"), topic, 0))) {
        if (record.offset() == forgedOffset) {
          ByteBuffer value = record.value();
          return value == null ? null : new Content(value, record.headers());
        }
      }
      return null;
    } catch (IOException e) {
      return null; // a disk fault has not ended yet; the next call looks again
    }
  }
}

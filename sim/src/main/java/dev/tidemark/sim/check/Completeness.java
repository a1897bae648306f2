package dev.tidemark.sim.check;

import dev.tidemark.log.common.LogId;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the leader has all committed records, and that the number of ISR and ELR members that
 * lack a committed record is at most the topic's slack.
 */
record Completeness(
    CommittedMetadata metadata, Violations violations, Completeness.OpenReplicas replicas) {
  /** Finds a node's replica; null unless its log is open. */
  interface OpenReplicas {
    @Nullable ReplicaTracker on(int nodeId, LogId id);
  }

  /** {@code duringAdvance} is the invariant to report if a high watermark has just moved. */
  void check(PartitionModel model, @Nullable Invariant duringAdvance) {
    PartitionRegistration state = metadata.partition(model.id);
    if (state == null) {
      return;
    }
    int slack = metadata.slack(model.id);
    Map<Integer, String> lacking = lacking(model, state);
    if (lacking.size() <= slack && !lacking.containsKey(state.leader)) {
      return;
    }
    Invariant broken =
        duringAdvance != null ? duringAdvance : broken(state, slack, lacking.keySet());
    violations.add(
        broken,
        "%s %s; leader %d, ISR %s, ELR %s, slack %d, leader epoch %d, partition epoch %d"
            .formatted(
                model.id,
                String.join("; ", lacking.values()),
                state.leader,
                Arrays.toString(state.isr),
                Arrays.toString(state.elr),
                slack,
                state.leaderEpoch,
                state.partitionEpoch));
  }

  private Map<Integer, String> lacking(PartitionModel model, PartitionRegistration state) {
    Map<Integer, String> lacking = new TreeMap<>();
    for (int broker : state.replicas) {
      if (Replicas.contains(state.isr, broker) || Replicas.contains(state.elr, broker)) {
        ReplicaTracker replica = replicas.on(broker, model.id);
        String missing = replica == null ? model.missingOn(broker) : model.missingIn(replica.log);
        if (missing != null) {
          lacking.put(broker, "on node " + broker + " " + missing);
        }
      }
    }
    return lacking;
  }

  private static Invariant broken(PartitionRegistration state, int slack, Set<Integer> lacking) {
    if (slack > 0 && !lacking.contains(state.leader)) {
      return Invariant.QUORUM_COMPLETENESS;
    }
    return Arrays.stream(state.isr).anyMatch(lacking::contains)
        ? Invariant.LEADER_COMPLETENESS
        : Invariant.CANDIDATE_COMPLETENESS;
  }
}

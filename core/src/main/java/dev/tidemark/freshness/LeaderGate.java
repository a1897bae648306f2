package dev.tidemark.freshness;

import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.LeaderProofs;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Failures;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * A leader's read gate. The leader's own high watermark is a read point as long as it can prove
 * that no other broker has become leader.
 */
sealed class LeaderGate extends ReadGate permits MirrorGate {
  /**
   * How long consumers are not redirected to a follower that keeps missing the topic's staleness
   * bound.
   */
  private static final long AVOID_FOLLOWER_MS = 10_000;

  private final PartitionLeader leader;
  private final Map<Integer, Long> avoidedUntilMs = new HashMap<>();

  LeaderGate(ReadGates gates, PartitionLeader leader) {
    super(gates, leader);
    this.leader = leader;
  }

  @Override
  boolean needsRound(boolean round) {
    return gates.leadership.needsRound(round);
  }

  @Override
  void update() {
    if (leader.checkLatestOffset() != Errors.NONE) {
      return; // a former leader may have committed more
    }
    Moment beforeLeaseCheck = gates.now();
    if (gates.proofs.holdsLease()) {
      points(false).add(beforeLeaseCheck, leader.highWatermark());
    }
    points(false).reach(leader.highWatermark());
    points(true).reach(leader.highWatermark());
  }

  @Override
  void request(boolean round) {
    if (!round) {
      requestFromReplicas();
      return;
    }
    Moment requested = gates.now();
    points(true).onRequested(requested);
    Failures.runOrUndo(
        () ->
            gates.leadership.startRound(
                this, confirmed -> onRoundEnded(true, requested, confirmed)),
        () -> points(true).onRequestFailed()); // or later reads would wait for this round
  }

  private void requestFromReplicas() {

    Moment requested = gates.now();
    if (gates.proofs.awaitProof(
        leader, LeaderProofs.Round.NEW, confirmed -> onRoundEnded(false, requested, confirmed))) {
      points(false).onRequested(requested);
    }
  }

  private void onRoundEnded(boolean byController, Moment requested, boolean confirmed) {
    if (confirmed && leadsInMetadata()) {
      points(byController).add(requested, leader.highWatermark());
      wakeReads();
    } else {
      points(byController).onRequestFailed();
    }
  }

  /**
   * Whether the metadata still has this leader epoch. Having the leader role does not prove that,
   * since the role outlasts its epoch during a planned handover.
   */
  final boolean leadsInMetadata() {
    LogId id = leader.log().id();
    PartitionRegistration state = gates.view.partition(id.topicId(), id.partition());
    return state != null && state.leaderEpoch == leaderEpoch;
  }

  void avoid(int followerId, long nowMs) {
    if (leader.inSyncReplicas().contains(followerId)) {
      avoidedUntilMs.put(followerId, nowMs + AVOID_FOLLOWER_MS);
    }
  }

  boolean avoids(int followerId, long nowMs) {
    return nowMs < avoidedUntilMs.getOrDefault(followerId, Long.MIN_VALUE);
  }
}

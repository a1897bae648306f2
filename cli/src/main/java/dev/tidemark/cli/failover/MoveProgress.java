package dev.tidemark.cli.failover;

import dev.tidemark.cli.failover.FailoverPlan.Move;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.replica.LeaderStatus;
import dev.tidemark.server.contract.PartitionFacts;
import org.jspecify.annotations.Nullable;

/** Follows one move through its steps. */
public final class MoveProgress {
  /**
   * A move for the report. Times count from the election request until the step was observed, and
   * are null for a step that was not.
   *
   * @param from -1 if the partition had no leader
   * @param to the elected broker, or else the planned one
   * @param fencedMs the old leader epoch has ended in the metadata
   * @param promotedMs the new leader has taken its role, so the old one has stopped
   * @param rejoinedMs the old leader has truncated what it had to, and fetches as an ISR member
   */
  public record Outcome(
      String partition,
      int from,
      int to,
      @Nullable Long lagOffsets,
      int leaderEpoch,
      @Nullable Long fencedMs,
      @Nullable Long promotedMs,
      @Nullable Long rejoinedMs,
      @Nullable String error) {
    /** Describes a move that was not started. */
    public static Outcome planned(Move move) {
      return new MoveProgress(move).outcome();
    }
  }

  private final Move move;
  private PartitionFacts latest;
  private @Nullable Long fencedMs;
  private @Nullable Long promotedMs;
  private @Nullable Long rejoinedMs;
  private @Nullable String error;

  MoveProgress(Move move) {
    this.move = move;
    this.latest = move.before();
  }

  Move move() {
    return move;
  }

  /** Returns the leader of a later epoch, or -1. */
  int successor() {
    return latest.leaderEpoch() > move.before().leaderEpoch() ? latest.leader() : -1;
  }

  boolean awaitsPromotion() {
    return error == null && promotedMs == null;
  }

  boolean awaitsRejoin() {
    return error == null && rejoinedMs == null;
  }

  void onMetadata(@Nullable PartitionFacts facts, long elapsedMs) {
    if (facts == null) {
      fail("the topic was deleted");
      return;
    }
    latest = facts;
    if (fencedMs == null
        && !move.isUnclean()
        && facts.leaderEpoch() > move.before().leaderEpoch()) {
      fencedMs = elapsedMs;
    }
  }

  void onSuccessor(ReplicaStatus status, long elapsedMs) {
    LeaderStatus leader = status.leader();
    if (leader == null || status.leaderEpoch() <= move.before().leaderEpoch()) {
      return;
    }
    if (promotedMs == null) {
      promotedMs = elapsedMs;
    }
    if (move.onlyTo()
        ? status.leaderId() != move.to()
        : status.leaderId() == move.before().leader()) {
      fail("broker %d was elected instead of broker %d".formatted(status.leaderId(), move.to()));
    }
    if (leader.followers().stream()
        .filter(one -> move.isUnclean() || one.brokerId() == move.before().leader())
        .allMatch(one -> one.inSync() && one.logEndOffset() >= 0)) {
      rejoinedMs = elapsedMs;
    }
  }

  void fail(String reason) {
    error = reason;
  }

  Outcome outcome() {
    return new Outcome(
        move.partition().toString(),
        move.before().leader(),
        successor() < 0 ? move.to() : successor(),
        move.lagOffsets(),
        latest.leaderEpoch(),
        fencedMs,
        promotedMs,
        rejoinedMs,
        error);
  }
}

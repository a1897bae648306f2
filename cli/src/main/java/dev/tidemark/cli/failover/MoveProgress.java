package dev.tidemark.cli.failover;

import dev.tidemark.cli.failover.FailoverPlan.Move;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.server.contract.PartitionFacts;
import org.jspecify.annotations.Nullable;

/** Tracks the progress of one leadership move. */
public final class MoveProgress {
  /**
   * The result of one move, for the report. Each time is measured from the election request until
   * the step was observed, and is null if the step was not observed.
   *
   * @param from the old leader; -1 if the partition had no leader
   * @param to the elected broker, or the planned one if none was elected
   * @param fencedMs until the old leader epoch ended in the metadata
   * @param promotedMs until the new leader took over, which implies that the old leader had stopped
   * @param rejoinedMs until the old leader had truncated its log as needed, and was fetching as an
   *     ISR member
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

  /** Returns the new leader, or -1 if none has been elected since the move started. */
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

package dev.tidemark.cut;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.CutHold;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.Join;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One data shard's part in a cut. Its timers end a hold and a pause whatever becomes of the other
 * shards and brokers. Owned by the shard.
 */
public final class ShardCut {
  static final long MAX_HOLD_MS = 250;
  static final long MAX_PAUSE_MS = 5_000;

  private final Partitions partitions;
  private final CutHold hold;
  private final Shard shard;
  private @Nullable Held held;
  private Timers.@Nullable Timer pause;

  private record Noted(PartitionLeader leader, CutRange range) {}

  private record Held(long sinceMs, Timers.Timer expiry, List<Noted> noted) {}

  public ShardCut(Partitions partitions, CutHold hold, Shard shard) {
    this.partitions = partitions;
    this.hold = hold;
    this.shard = shard;
  }

  /** Also compiles the visit and loads the caches, so that a hold is shorter. */
  void probe() {
    List<Noted> _ = note();
  }

  void hold() {
    resume();
    // The timers come first, so that no exception leaves a hold without an end.
    pause = shard.timers().schedule(MAX_PAUSE_MS, this::resume);
    Timers.Timer expiry = shard.timers().schedule(MAX_HOLD_MS, this::endHold);
    held = new Held(shard.clock().monotonicMs(), expiry, note());
    hold.holdCommits();
  }

  /** Leaves out a new leader that may not know yet what its predecessor has committed. */
  private List<Noted> note() {
    List<Noted> noted = new ArrayList<>();
    partitions.visitReplicas(replica -> {
      PartitionLeader leader = replica.leader();
      if (leader != null && leader.checkLatestOffset() == Errors.NONE) {
        noted.add(new Noted(leader, rangeOf(leader, leader.highWatermark())));
      }
    });
    return noted;
  }

  private CutRange rangeOf(PartitionLeader leader, long endOffset) {
    return new CutRange(
        leader.log().id(),
        leader.leaderEpoch(),
        partitions.clientLog(leader).startOffset(),
        endOffset);
  }

  private void endHold() {
    Held ended = held;
    held = null;
    hold.releaseCommits();
    if (ended != null) {
      ended.expiry.cancel();
    }
  }

  /** Reports the partitions that this shard has led, and held, from the hold until now. */
  void release(Consumer<CutResult> done) {
    Held ended = held;
    if (ended == null) {
      done.accept(CutResult.of(CutResult.Status.FAILED));
      return;
    }
    int heldMs = (int) (shard.clock().monotonicMs() - ended.sinceMs);
    endHold();
    // A later event, so that the responses that have waited are sent first.
    shard.execute(() ->
        prove(
            ended.noted,
            ranges -> done.accept(new CutResult(CutResult.Status.OK, heldMs, ranges))));
  }

  private void prove(List<Noted> noted, Consumer<List<CutRange>> done) {
    List<CutRange> proven = new ArrayList<>();
    Join proofs = Join.of(noted.size() + 1, () -> done.accept(proven));
    for (Noted one : noted) {
      partitions
          .proofs()
          .prove(
              one.leader,
              isProven -> {
                if (isProven && stillLeads(one)) {
                  proven.add(one.range);
                }
                proofs.arrive();
              });
    }
    proofs.arrive();
  }

  private static boolean stillLeads(Noted noted) {
    return !noted.leader.isStopped()
        && !noted.leader.isDraining()
        && noted.leader.leaderEpoch() == noted.range.leaderEpoch();
  }

  /** The compaction horizons of those of the partitions that this shard leads. */
  CutResult horizons(List<CutRange> wanted) {
    List<CutRange> horizons = new ArrayList<>();
    for (CutRange one : wanted) {
      PartitionLeader leader =
          partitions.owns(one.id())
              ? partitions.find(one.id().topicId(), one.id().partition())
              : null;
      if (leader != null) {
        try {
          horizons.add(rangeOf(leader, leader.log().compaction().horizon()));
        } catch (IOException e) {
          leader.log().status().failureLog().warn("Reading the manifest", e);
        }
      }
    }
    return new CutResult(CutResult.Status.OK, 0, horizons);
  }

  /** Ends all that a hold has started. */
  void resume() {
    endHold();
    hold.resumeRemovals();
    if (pause != null) {
      pause.cancel();
      pause = null;
    }
  }
}

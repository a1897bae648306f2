package dev.tidemark.replica;

import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.ReplicaProgress;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A leader's side of quorum commit, for one leader epoch. It keeps the invariant that at most
 * {@code slack} members of the electorate (ISR and ELR) lack a committed record.
 *
 * <p>The leader's view of the electorate may have more members than the controller's, but never
 * fewer: the leader counts a replica from the time it proposes it for the ISR until the metadata
 * removes it from the electorate. See docs/internals/decisions/0029-quorum-commit.md.
 */
final class CommitQuorum {
  /**
   * The longest time for which the high watermark waits for a joining replica. It waits at most
   * once per lag check.
   */
  static final long JOIN_HOLD_MS = 500;

  /**
   * A replica that is below the high watermark may join the ISR only if it was last caught up
   * within this time.
   */
  private static final long JOIN_LAG_MS = 2_000;

  private final int slack;
  private final boolean draining;
  private final ReplicaContext context;
  private final IsrState.Owner owner;
  private final Set<Integer> electorate = new HashSet<>();
  private List<ReplicaProgress> counted = List.of();
  private List<ReplicaProgress> inSync = List.of();
  private @Nullable ReplicaProgress joining;
  private boolean mayHold = true;

  CommitQuorum(CommittedPartition.Quorum rule, ReplicaContext context, IsrState.Owner owner) {
    this.slack = rule.slack();
    this.draining = rule.draining();
    this.context = context;
    this.owner = owner;
  }

  int slack() {
    return slack;
  }

  boolean isDraining() {
    return draining;
  }

  /**
   * Resets the electorate to the ELR; {@link #onIsr} must follow to add the ISR. Called only for
   * metadata updates, because an AlterPartition response has no ELR.
   */
  void onElr(List<Integer> elr) {
    electorate.clear();
    electorate.addAll(elr);
  }

  /** Applies a change of the committed or the proposed ISR. */
  void onIsr(List<Integer> committed, ReplicaProgress[] followers) {
    electorate.addAll(committed);
    counted = Arrays.stream(followers).filter(this::isCounted).toList();
    inSync = counted.stream().filter(follower -> committed.contains(follower.brokerId())).toList();
    joining = null;
  }

  /** Whether the follower may be in the controller's electorate. */
  boolean isCounted(ReplicaProgress follower) {
    return follower.isInMaximalIsr() || electorate.contains(follower.brokerId());
  }

  /** The smallest ISR that can commit without help from the ELR. */
  int minIsr() {
    return electorate.size() - slack;
  }

  /**
   * The highest end offset that the leader and {@code minIsr - 1} in-sync followers have reached,
   * and that at most {@code slack} counted replicas have not; -1 if there is none.
   */
  long endOffset(long leaderEndOffset, int minIsr) {
    long highest = minIsr <= 1 && lacking(leaderEndOffset, joining) <= slack ? leaderEndOffset : -1;
    for (ReplicaProgress follower : counted) {
      long offset = Math.min(follower.endOffset(), leaderEndOffset);
      int copies = 1 + inSync.size() - countBelow(inSync, offset);
      if (offset > highest && copies >= minIsr && lacking(offset, joining) <= slack) {
        highest = offset;
      }
    }
    return highest;
  }

  /** Whether the whole maximal ISR holds the log up to {@code endOffset}. */
  boolean isIsrAt(long endOffset) {
    return counted.stream()
        .noneMatch(follower -> follower.isInMaximalIsr() && follower.endOffset() < endOffset);
  }

  /** Whether a follower below the high watermark is close enough for {@link #admitsOrAwaits}. */
  boolean isNear(ReplicaProgress follower, long nowMs) {
    return !draining
        && follower.wasCaughtUpSince(nowMs - Math.min(JOIN_LAG_MS, context.lag().timeMaxMs()));
  }

  /**
   * Whether a follower below the high watermark may join the ISR. Under load a slow follower never
   * reaches the high watermark, so it joins as one of the replicas that may lack records. If the
   * slack is used up, the high watermark waits for it briefly.
   */
  boolean admitsOrAwaits(ReplicaProgress follower, long highWatermark) {
    if (lacking(highWatermark, follower) <= slack) {
      return true;
    }
    if (mayHold) {
      mayHold = false;
      joining = follower;
      context.timers().schedule(JOIN_HOLD_MS, this::endHold);
    }
    return false;
  }

  private void endHold() {
    if (joining != null) {
      joining = null;
      owner.onIsrChanged();
    }
  }

  /** Stops calling the owner. */
  void stop() {
    joining = null;
  }

  void onLagCheck() {
    mayHold = true;
  }

  private int lacking(long offset, @Nullable ReplicaProgress candidate) {
    boolean addsOne = candidate != null && candidate.endOffset() < offset && !isCounted(candidate);
    return countBelow(counted, offset) + (addsOne ? 1 : 0);
  }

  private static int countBelow(List<ReplicaProgress> followers, long offset) {
    int count = 0;
    for (ReplicaProgress follower : followers) {
      count += follower.endOffset() < offset ? 1 : 0;
    }
    return count;
  }
}

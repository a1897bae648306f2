package dev.tidemark.replica;

import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What a backup's cut asks of the leaders of one shard: to commit nothing for a moment, and then to
 * remove no records until the backup has read them. Whoever starts either also ends it. Owned by
 * the shard.
 */
public final class CutHold {
  private final Set<PartitionLeader> deferredCommits = new LinkedHashSet<>();
  private final List<Runnable> deferredRemovals = new ArrayList<>();
  private boolean holdsCommits;
  private boolean pausesRemovals;

  /** From now on no high watermark advances, and no write is acknowledged beyond one. */
  public void holdCommits() {
    holdsCommits = true;
    pausesRemovals = true;
  }

  public boolean holdsCommits() {
    return holdsCommits;
  }

  public void releaseCommits() {
    holdsCommits = false;
    List<PartitionLeader> leaders = List.copyOf(deferredCommits);
    deferredCommits.clear();
    Failures.notifyEach(leaders, PartitionLeader::onCommitsReleased);
  }

  public void resumeRemovals() {
    pausesRemovals = false;
    List<Runnable> removals = List.copyOf(deferredRemovals);
    deferredRemovals.clear();
    Failures.notifyEach(removals, Runnable::run);
  }

  /**
   * If the leader must not commit now, it is notified when it may. A draining leader is exempt,
   * since its waiting writes would fail with its role.
   */
  boolean defersCommitOf(PartitionLeader leader) {
    if (!holdsCommits || leader.isDraining()) {
      return false;
    }
    deferredCommits.add(leader);
    return true;
  }

  /** Whether a new compaction mark or a DeleteRecords request must wait. */
  public boolean defersRemovalsOf(PartitionLeader leader) {
    return pausesRemovals && !leader.mayAwaitDiskSpace();
  }

  /** Call only if {@link #defersRemovalsOf} is true. */
  public void whenRemovalsResume(Runnable action) {
    deferredRemovals.add(action);
  }
}

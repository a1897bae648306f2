package dev.tidemark.replica;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * During a leadership handover, waits until the possible successors have the leader's whole log and
 * know that nothing more will be appended. Owned by the shard.
 */
public final class LeaderDrain {
  private final PartitionLeader leader;
  private final Set<Integer> knowFinalEnd = new HashSet<>();
  private List<Integer> successors = List.of();
  private @Nullable Runnable whenDone;

  LeaderDrain(PartitionLeader leader) {
    this.leader = leader;
  }

  /**
   * Runs {@code done} once, when these followers have caught up or the role ends. Replaces an
   * earlier wait.
   */
  public void await(List<Integer> followers, Runnable done) {
    successors = followers;
    whenDone = done;
    check();
  }

  /** The follower has received a response that marked the log end offset as final. */
  public void onFinalEndReceived(int followerId) {
    knowFinalEnd.add(followerId);
    check();
  }

  void check() {
    Runnable done = whenDone;
    if (done != null && (leader.isStopped() || successors.stream().allMatch(this::isCaughtUp))) {
      whenDone = null;
      done.run();
    }
  }

  private boolean isCaughtUp(int followerId) {
    return knowFinalEnd.contains(followerId)
        && leader.followerEndOffset(followerId) >= leader.log().logEndOffset();
  }
}

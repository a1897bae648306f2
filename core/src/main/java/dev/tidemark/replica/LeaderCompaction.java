package dev.tidemark.replica;

import dev.tidemark.log.CompactionMarks;
import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.replica.isr.FollowerFetch;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A leader's part in compaction: it decides the mark, sends it to the followers, and adopts a
 * higher one that they have from its predecessor. Stateless and created on demand.
 */
public record LeaderCompaction(PartitionLeader leader) {
  /** Returns a mark over a section that was computed in this event. */
  public CompactionMark propose(DirtySection section) {
    return marks().propose(section, leader.lowestFetchOffset());
  }

  /** Raises the mark, and sends it to the followers. */
  public void decide(CompactionMark mark) throws IOException {
    if (marks().adopt(mark)) {
      leader.announceRemovals();
    }
  }

  /**
   * Whether the next mark must wait, because a comparison or a backup needs logs that hold still.
   */
  public boolean isHeld() {
    long nowMs = leader.context().clock().monotonicMs();
    return leader.cutHold().defersRemovalsOf(leader)
        || leader.followerProofs().stream().anyMatch(follower -> follower.holdsCompaction(nowMs));
  }

  /** Other records will take the offsets that an unfinished copy lacks when it is elected. */
  void onEpochStarted() {
    if (!marks().hasRecordsOf(marks().loaded().mark()) && !ReversedLog.needsLostMark(leader)) {
      marks().dropMark();
    }
  }

  /** Whether the follower is about to empty its log, so that its fetch offset must not count. */
  boolean mustStartOver(FollowerFetch fetch) {
    return fetch.fetchOffset() < fetch.mark().compactedBelow()
        && !marks().hasRecordsOf(fetch.mark());
  }

  void onFetch(FollowerFetch fetch) {
    try {
      if (fetch.mark().horizon() > 0) {
        decide(fetch.mark());
      }
    } catch (IOException e) {
      leader.log().status().failureLog().warn("Reading the manifest", e);
    }
  }

  @Nullable CompactionNotice noticeFor(FollowerFetch fetch) throws IOException {
    CompactionState state = marks().current();
    boolean isMarkLost = !marks().hasRecordsOf(fetch.mark());
    return isMarkLost || leader.log().config().compact() || !state.equals(CompactionState.NONE)
        ? new CompactionNotice(state, isMarkLost)
        : null;
  }

  private CompactionMarks marks() {
    return leader.log().compaction();
  }
}

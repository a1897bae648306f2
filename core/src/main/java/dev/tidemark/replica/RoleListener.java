package dev.tidemark.replica;

import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.losttail.ElectionLoss;

/**
 * Receives notice of which leader a replica follows, so that a fetcher can be assigned. Called on
 * the shard at the end of each {@link HostedReplica#apply} that results in a follower, and when the
 * follower role ends.
 */
public interface RoleListener {
  /** Ignores all changes, for a standalone broker. */
  RoleListener NONE =
      new RoleListener() {
        @Override
        public void onFollowing(PartitionFollower follower) {
          // The replica waits for metadata that names a leader.
        }

        @Override
        public void onFollowingEnded(PartitionFollower follower) {
          // The replica had no fetcher.
        }
      };

  /**
   * The replica follows {@link PartitionFollower#leaderId}, which may be unchanged, or -1 for no
   * leader.
   */
  void onFollowing(PartitionFollower follower);

  /** The follower role is ending. */
  void onFollowingEnded(PartitionFollower follower);

  /** The replica leads a mirror, possibly in the same leader epoch as before. */
  default void onMirroring(HostedReplica replica) {}

  /** A leader has applied metadata, and has served nothing since. The listener may end its role. */
  default void onLeading(HostedReplica replica) {}

  /** The replica has taken over the leadership from another broker. */
  default void onElected(LogId partition, ElectionLoss loss) {}
}

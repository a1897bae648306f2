package dev.tidemark.monitor;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.replica.losttail.SeenLeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data needed to compare the replicas of a leaderless partition.
 *
 * @param epochs the last leader epochs that have records, ascending
 * @param seenEpoch the epoch of the last leader that reported its log end offset to this replica;
 *     -1 if none has
 * @param seenEndOffset the log end offset that this leader reported; it may have appended more
 *     afterwards
 */
public record LeaderlessLog(List<EpochStart> epochs, int seenEpoch, long seenEndOffset) {
  private static final int MAX_EPOCHS = 16;

  static @Nullable LeaderlessLog of(PartitionReplica replica) {
    if (!(replica instanceof PartitionFollower follower) || follower.leaderId() >= 0) {
      return null;
    }
    long endOffset = replica.log().logEndOffset();
    List<EpochStart> all =
        replica.log().epochs().epochStarts().stream()
            .filter(one -> one.startOffset() < endOffset)
            .toList();
    List<EpochStart> last = all.subList(Math.max(0, all.size() - MAX_EPOCHS), all.size());
    SeenLeader seen = follower.seenLeader();
    return seen == null
        ? new LeaderlessLog(last, -1, -1)
        : new LeaderlessLog(last, seen.leaderEpoch(), seen.logEndOffset());
  }
}

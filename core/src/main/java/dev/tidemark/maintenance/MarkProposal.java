package dev.tidemark.maintenance;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.cleaner.DirtySection;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import java.io.IOException;

/**
 * A compaction mark that no other replica knows yet. It is decided once its pass has read the log,
 * if its proposer may still decide marks by then.
 */
record MarkProposal(PartitionReplica role, int leaderEpoch, CompactionMark mark) {
  /** The section must have been computed in this event. */
  static MarkProposal of(PartitionReplica role, DirtySection section) {
    PartitionLog log = role.log();
    return new MarkProposal(
        role,
        role.leaderEpoch(),
        role instanceof PartitionLeader leader
            ? leader.compaction().propose(section)
            : log.compaction().propose(section, log.logEndOffset()));
  }

  boolean isCurrent() {
    return !role.isStopped()
        && role.leaderEpoch() == leaderEpoch
        && role.log().compaction().hasRecordsOf(mark);
  }

  void decide() throws IOException {
    if (role instanceof PartitionLeader leader) {
      leader.compaction().decide(mark);
    } else {
      boolean _ = role.log().compaction().adopt(mark);
    }
  }
}

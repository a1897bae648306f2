package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;

/**
 * Writes a voter's bootstrap snapshot (offset 0, epoch 0), which holds the initial voter set
 * (KIP-853).
 */
public final class QuorumBootstrap {
  /** The suffix of messages about a controller that may have been formatted wrongly. */
  public static final String SEE_RUNBOOK =
      "see 'When a voter has lost its disk' in docs/run/replace.md";

  private static final SnapshotId ID = new SnapshotId(0, 0);

  private QuorumBootstrap() {}

  /** Whether the directory was formatted for a first voter that has never run. */
  public static boolean isUnstarted(Directory logDir) throws IOException {
    String log = SingleVoterLog.LOG_ID.dirName();
    return logDir.exists(log)
        && logDir.directory(log).list().stream()
            .filter(name -> name.endsWith(".log") || name.endsWith(".checkpoint"))
            .toList()
            .equals(List.of(ID.fileName()));
  }

  /**
   * Writes the snapshot durably, unless it exists. All initial voters must get the same one.
   *
   * @param logDir the log directory that holds the metadata log
   * @param listenerName the controller listener
   * @param nowMs wall clock time
   */
  public static void write(
      Directory logDir, List<QuorumVoter> voters, String listenerName, long nowMs)
      throws IOException {
    Directory dir = logDir.directory(SingleVoterLog.LOG_ID.dirName());
    dir.create();
    dir.syncName();
    if (!dir.exists(ID.fileName())) {
      byte[] snapshot = MetadataBatches.bootstrapSnapshot(voters, listenerName, nowMs).array();
      dir.writeAtomically(ID.fileName(), snapshot);
    }
  }
}

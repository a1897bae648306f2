package dev.tidemark.quorum;

import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;

/**
 * Words the error of a node that cannot use its metadata log. The safe remedy depends on the role:
 * a voter that is restored or truncated forgets records and votes on which the others rely.
 */
record DamageAdvice(int nodeId, Role role, String path) {
  enum Role {
    STANDALONE,
    CONTROLLER,
    /** The only voter in what is left of its log. The lost records may have added others. */
    APPARENT_ONLY_VOTER,
    OBSERVER
  }

  /**
   * Metadata must never be older than the partitions. It would issue their producer ids again, and
   * leader and coordinator epochs below those that they hold.
   */
  private static final String RESTORE =
      "Restore all log directories of every node from a backup. That loses the records written since.";

  CorruptLogException damaged(String problem) {
    return new CorruptLogException(message("is damaged: " + problem, remedy()));
  }

  CorruptLogException damagedQuorumState(String problem) {
    String delete = "To repair it, delete %s, which loses nothing.".formatted(QuorumStateFile.FILE);
    return new CorruptLogException(
        message("is damaged: " + problem, role == Role.STANDALONE ? delete : remedy()));
  }

  /** Not a {@link CorruptLogException}: the error may pass, so a running node tries again. */
  IOException unreadable(IOException cause) {
    return new IOException(
        message(
            "cannot be read in %s: %s".formatted(path, cause),
            "Check the disk and the permissions, and try again. The rest applies only if the error stays. "
                + remedy()),
        cause);
  }

  private String message(String problem, String remedy) {
    return "The metadata log of node %d %s. %s For other cases, %s"
        .formatted(nodeId, problem, remedy, RefetchMarker.SEE_RUNBOOK);
  }

  private String remedy() {
    return switch (role) {
      case STANDALONE -> RESTORE;
      case CONTROLLER -> rejoin();
      case APPARENT_ONLY_VOTER ->
          rejoin() + " The rest applies only if there is no other voter. " + RESTORE;
      case OBSERVER ->
          "Move %s out of the log directory and start this node, which then fetches the log again."
              .formatted(path);
    };
  }

  private String rejoin() {
    return "If the other voters have an active controller, run 'tidemark quorum remove-voter %d', move all files out of %s, create an empty file %s there, start this node, and run 'tidemark quorum add-voter'. If they can form no majority, see docs/troubleshoot/lost-quorum.md."
        .formatted(nodeId, path, RefetchMarker.FILE);
  }

  DamageAdvice forOnlyVoter() {
    return new DamageAdvice(nodeId, Role.APPARENT_ONLY_VOTER, path);
  }
}

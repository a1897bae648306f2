package dev.tidemark.quorum;

import dev.tidemark.log.CorruptLogException;
import org.jspecify.annotations.Nullable;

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

  /** {@code lastResort} is a sentence about what a cluster's only node can do without a backup. */
  CorruptLogException damaged(String problem, @Nullable String lastResort) {
    String remedy =
        switch (role) {
          case STANDALONE -> restore(lastResort);
          case CONTROLLER -> rejoin();
          case APPARENT_ONLY_VOTER ->
              rejoin() + " The rest is safe only if there is no other voter. " + restore(lastResort)
                  + " Then also stop any other brokers, and move their metadata logs away.";
          case OBSERVER ->
              "Move %s out of the log directory and start this node, which then fetches the log again."
                  .formatted(path);
        };
    return new CorruptLogException(
        "The metadata log of node %d is damaged: %s. %s For other cases, %s"
            .formatted(nodeId, problem, remedy, RefetchMarker.SEE_RUNBOOK));
  }

  /** Old metadata beside newer partitions would issue their producer ids again. */
  private static String restore(@Nullable String lastResort) {
    return "Restore all log directories from a backup."
        + (lastResort == null ? "" : " " + lastResort);
  }

  private String rejoin() {
    return "If the other voters have an active controller, run 'tidemark quorum remove-voter %d', move all files out of %s, create an empty file %s there, start this node, and run 'tidemark quorum add-voter'."
        .formatted(nodeId, path, RefetchMarker.FILE);
  }

  /** For a log that ends, or is torn, below an offset that it is known to have reached. */
  CorruptLogException shortened(String problem) {
    return damaged(problem, giveUp(""));
  }

  /** For damage in a segment, whose file and position {@code problem} names. */
  CorruptLogException damagedSegment(String problem) {
    return damaged(
        problem, giveUp("truncate the file at that position, move any later segments away, and "));
  }

  private static String giveUp(String firstSteps) {
    return "Or, to give up all metadata from that offset on, %sdelete %s and any %s."
        .formatted(firstSteps, CommittedOffsetFile.FILE, CleanShutdownMarker.FILE);
  }

  DamageAdvice forOnlyVoter() {
    return new DamageAdvice(nodeId, Role.APPARENT_ONLY_VOTER, path);
  }
}

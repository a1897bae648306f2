package dev.tidemark.partition;

import java.util.EnumSet;
import java.util.Set;

/**
 * The states of a {@link ReplicaSlot}, and the transitions between them. A shutdown leaves a slot
 * where its running job ends; the next startup derives the states from the files.
 */
public enum SlotState {
  /** No replica uses the name. Only in this state can a new log take it. */
  FREE,
  /** A leftover directory is being set aside, so that a new log can have its name. */
  CLEARING,
  /** The log is being opened at startup. */
  OPENING,
  /** The replica serves, also while it is copied from its leader or to another log directory. */
  SERVING,
  /** The replica has paused, while its copy in another log directory replaces its log. */
  SWITCHING,
  /** The log has failed, and serves reads until it is reopened. */
  READ_ONLY,
  /** The failed log is being closed, because its log directory has failed or the broker stops. */
  FAILING,
  /** The log is closed, and is reopened once its log directory passes a probe. */
  FAILED,
  /** The log is being recovered, or waits for its new leader epoch. */
  REOPENING,
  /** The files are damaged or missing. The replica waits for its withdrawal and for a leader. */
  DAMAGED,
  /**
   * Damaged batches or segments are being replaced with the leader's, so that the log can be
   * reopened.
   */
  PATCHING,
  /** The damaged replica checks that its new copy fits on the volume, until it does. */
  MEASURING,
  /** The damaged files are being set aside, so that an empty log can follow the leader. */
  REPLACING,
  /** Only an operator can help: the log directory is missing, or a standalone log is damaged. */
  UNAVAILABLE,
  /** The replica was deleted or reassigned, and its log has yet to be closed. */
  CLOSING,
  /** The replica was deleted or reassigned during a job, which deletes it when it ends. */
  ORPHANED,
  /** The log is closed, and its directory is being renamed for removal. */
  DELETING;

  /** The table of transitions. */
  Set<SlotState> successors() {
    return switch (this) {
      case FREE -> EnumSet.of(CLEARING, OPENING, SERVING, FAILED, DAMAGED, UNAVAILABLE);
      case CLEARING -> EnumSet.of(FREE, FAILED, UNAVAILABLE);
      case OPENING -> EnumSet.of(SERVING, FAILED, DAMAGED, UNAVAILABLE);
      case SERVING -> EnumSet.of(SWITCHING, READ_ONLY, FAILED, UNAVAILABLE, CLOSING);
      case SWITCHING -> EnumSet.of(SERVING, FAILED, ORPHANED);
      // It fails again if a second log directory has a directory of its name, and that one fails.
      case READ_ONLY -> EnumSet.of(READ_ONLY, FAILING, REOPENING, CLOSING);
      case FAILING -> EnumSet.of(FAILED, ORPHANED);
      case FAILED -> EnumSet.of(REOPENING, DELETING);
      case REOPENING -> EnumSet.of(SERVING, FAILED, DAMAGED, UNAVAILABLE, ORPHANED);
      case DAMAGED -> EnumSet.of(PATCHING, MEASURING, DELETING);
      case PATCHING -> EnumSet.of(FAILED, DAMAGED, ORPHANED);
      case MEASURING -> EnumSet.of(DAMAGED, REPLACING, DELETING);
      case REPLACING -> EnumSet.of(FREE, DAMAGED, ORPHANED);
      case UNAVAILABLE, CLOSING, ORPHANED -> EnumSet.of(DELETING);
      case DELETING -> EnumSet.of(FREE);
    };
  }

  /** Whether requests find the replica. */
  public boolean isHosted() {
    return this == SERVING || this == READ_ONLY;
  }

  /** Whether the replica is assigned here, and clients get KAFKA_STORAGE_ERROR. */
  public boolean isOffline() {
    return switch (this) {
      case SWITCHING,
          FAILING,
          FAILED,
          REOPENING,
          DAMAGED,
          PATCHING,
          MEASURING,
          REPLACING,
          UNAVAILABLE ->
          true;
      case FREE, CLEARING, OPENING, SERVING, READ_ONLY, CLOSING, ORPHANED, DELETING -> false;
    };
  }

  /** Whether the remedy is to reopen the log. */
  public boolean isFailed() {
    return this == READ_ONLY || this == FAILING || this == FAILED || this == REOPENING;
  }

  /** Whether the remedy is to patch or copy the replica from its leader. */
  public boolean isDamaged() {
    return this == DAMAGED || this == PATCHING || this == MEASURING || this == REPLACING;
  }

  /** Whether a deletion must wait for a job that uses the directory. */
  public boolean defersDeletion() {
    return successors().contains(ORPHANED);
  }
}

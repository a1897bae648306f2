package dev.tidemark.log;

import dev.tidemark.env.Shortage;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.SegmentMarkers;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Whether a log is open, failed or closed, and which operations it allows. Owned by the log's
 * shard.
 */
final class LogStatus {
  private final PartitionLog log;
  private PartitionLog.@Nullable FailureListener listener;
  private @Nullable String failure;
  private boolean damaged;
  private boolean condemned;
  private boolean inconsistent;
  private boolean failedByBug;
  private boolean failedInTruncation;
  private boolean closed;

  LogStatus(PartitionLog log) {
    this.log = log;
  }

  void setListener(PartitionLog.FailureListener newListener) {
    listener = newListener;
  }

  /** The first failure, or null. */
  @Nullable String failure() {
    return failure;
  }

  boolean isDamaged() {
    return damaged;
  }

  boolean isCondemned() {
    return condemned;
  }

  /** Fails the log because of damage that recovery would not detect when the log is reopened. */
  void condemn(String reason) {
    if (!isClosedOrFailed()) {
      damaged = true;
      condemned = true;
      fail(reason);
    }
  }

  boolean isClosedOrFailed() {
    return closed || failure != null;
  }

  /**
   * Whether retention may run. It may also run on a log that failed because the disk is full, since
   * it frees space.
   */
  boolean allows(Retention retention) {
    return !closed
        && (failure == null
            || (Shortage.DISK_SPACE.matches(failure)
                && !inconsistent
                && !retention.isInterrupted()));
  }

  void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("The log " + log.id() + " is closed");
    }
  }

  /**
   * Throws if a change to the log stopped halfway, since the segment list may then not match the
   * files.
   */
  void requireConsistent() throws IOException {
    if (inconsistent) {
      throw new IOException(
          "The log %s cannot serve read_committed consumers until it is reopened: %s"
              .formatted(log.id(), failure));
    }
  }

  void requireWritable() throws AppendRejectedException {
    if (closed) {
      throw new AppendRejectedException(
          Errors.NOT_LEADER_OR_FOLLOWER, "The log " + log.id() + " is closed.");
    }
    if (Shortage.FILE_DESCRIPTORS.matches(failure) || hasFailedUnexpectedly()) {
      throw new AppendRejectedException(
          Errors.KAFKA_STORAGE_ERROR,
          "The log %s is about to be reopened: %s.".formatted(log.id(), failure));
    }
    if (failure != null) {
      throw new AppendRejectedException(
          Errors.KAFKA_STORAGE_ERROR,
          damaged
              ? "The log %s rejects appends because its files are damaged: %s."
                  .formatted(log.id(), failure)
              : "The log %s rejects appends because its disk failed: %s. Free some space or repair the disk; the log is then opened again without a restart."
                  .formatted(log.id(), failure));
    }
  }

  /** Fails the log and returns {@code cause} for the caller to throw. */
  IOException failed(String operation, IOException cause) {
    if (CorruptLogException.isLoss(cause) && !isClosedOrFailed()) {
      SegmentMarkers.onLoss(log.dir(), log.state().segments);
    }
    damaged |= failure == null && cause instanceof CorruptLogException;
    fail(operation + " failed, " + cause.getMessage());
    return cause;
  }

  /**
   * Like {@link #failed}, for a failure after which the segment list may no longer match the files.
   */
  IOException failedHalfway(String operation, IOException cause) {
    inconsistent = true;
    return failed(operation, cause);
  }

  /**
   * Fails the log because of a bug, and returns {@code cause}. The recorded reason omits the
   * exception's message, which may quote user data.
   */
  RuntimeException failedUnexpectedly(String operation, RuntimeException cause) {
    inconsistent = true;
    failedByBug |= !isClosedOrFailed();
    fail(operation + " failed with an internal error, " + cause.getClass().getSimpleName());
    return cause;
  }

  boolean hasFailedUnexpectedly() {
    return failedByBug;
  }

  /** Call before failing the log for a truncation that may not have reached the disk. */
  void onTruncationFailed() {
    failedInTruncation |= !isClosedOrFailed();
  }

  boolean hasFailedInTruncation() {
    return failedInTruncation;
  }

  void fail(String reason) {
    if (isClosedOrFailed()) {
      return;
    }
    failure = reason;
    if (listener != null) {
      listener.onFailed(log);
    }
  }

  /**
   * Reports a failed read and returns {@code cause}. The log itself fails only if a segment file is
   * missing or too short.
   */
  IOException readFailed(IOException cause) {
    if (CorruptLogException.isLoss(cause)) {
      return failed("read", cause);
    }
    if (listener != null && !(cause instanceof CorruptLogException)) {
      listener.onReadFailed(log);
    }
    return cause;
  }

  /** Returns false if the log was closed already. */
  boolean transitionToClosed() {
    boolean wasOpen = !closed;
    closed = true;
    return wasOpen;
  }
}

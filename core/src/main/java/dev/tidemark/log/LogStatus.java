package dev.tidemark.log;

import dev.tidemark.env.Shortage;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Whether a log is open, failed or closed, and which operations it allows. Owned by the log's
 * shard.
 */
public final class LogStatus {
  /** Why a log has failed. */
  private enum Cause {
    DISK,
    DAMAGE,
    /** Damage that recovery would not detect when the log is reopened. */
    HIDDEN_DAMAGE,
    BUG
  }

  private final PartitionLog log;
  private PartitionLog.@Nullable FailureListener listener;
  private @Nullable String failure;
  private @Nullable Cause failedBy;
  private @Nullable FailureLogLimiter failureLog;
  private boolean inconsistent;
  private boolean failedInTruncation;
  private boolean closed;

  LogStatus(PartitionLog log) {
    this.log = log;
  }

  /** Sets the listener for the log's failures. */
  public void onFailure(PartitionLog.FailureListener newListener) {
    listener = newListener;
  }

  /** The first failure, or null. */
  @Nullable String failure() {
    return failure;
  }

  /** The rate-limited logger for failed operations on the log. */
  public FailureLogLimiter failureLog() {
    if (failureLog == null) {
      failureLog = new FailureLogLimiter(log.state());
    }
    return failureLog;
  }

  /** Whether the log has failed only because its disk is full, so that records can be deleted. */
  public boolean isOutOfSpace() {
    return failure != null && isScannable();
  }

  /** Whether the log's batches can be checked and compared, which a full disk does not prevent. */
  public boolean isScannable() {
    return allowsRetention();
  }

  /** Whether the log failed because its files are damaged or were changed externally. */
  public boolean isDamaged() {
    return failedBy == Cause.DAMAGE || isCondemned();
  }

  boolean isCondemned() {
    return failedBy == Cause.HIDDEN_DAMAGE;
  }

  /** Fails the log because of damage that recovery would not detect when the log is reopened. */
  void condemn(String reason) {
    fail(Cause.HIDDEN_DAMAGE, reason);
  }

  boolean isClosedOrFailed() {
    return closed || failure != null;
  }

  /**
   * Whether retention may run. It may also run on a log that failed because the disk is full, since
   * it frees space.
   */
  boolean allowsRetention() {
    return !closed
        && (failure == null
            || (Shortage.DISK_SPACE.matches(failure)
                && !inconsistent
                && !log.state().isRemovalInterrupted()));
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
          isDamaged()
              ? "The log %s rejects appends because its files are damaged: %s."
                  .formatted(log.id(), failure)
              : "The log %s rejects appends because its disk failed: %s. Free some space or repair the disk; the log is then opened again without a restart."
                  .formatted(log.id(), failure));
    }
  }

  /** A change to the log, which may refuse with an {@code E} before it has changed anything. */
  interface Change<T, E extends Exception> {
    T run() throws E, IOException;
  }

  /** Runs a change. An I/O error or a bug fails the log, which is then reopened from its files. */
  <T, E extends Exception> T change(String operation, Change<T, E> change) throws E, IOException {
    try {
      return change.run();
    } catch (IOException e) {
      throw failed(operation, e);
    } catch (RuntimeException e) {
      throw failUnexpectedly(operation, e);
    }
  }

  /** Runs a change to the log or its replica. A bug fails the log; I/O errors are the caller's. */
  public <E extends Exception> void guard(String operation, Failures.Step<E> step) throws E {
    Failures.change(step, bug -> failUnexpectedly(operation, bug));
  }

  /** Fails the log and returns {@code cause} for the caller to throw. */
  IOException failed(String operation, IOException cause) {
    if (CorruptLogException.isLoss(cause) && !isClosedOrFailed()) {
      SegmentMarkers.onLoss(log.dir(), log.state().segments);
    }
    fail(
        cause instanceof CorruptLogException ? Cause.DAMAGE : Cause.DISK,
        operation + " failed, " + cause.getMessage());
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
  public RuntimeException failUnexpectedly(String operation, RuntimeException cause) {
    inconsistent = true;
    fail(
        Cause.BUG,
        operation + " failed with an internal error, " + cause.getClass().getSimpleName());
    return cause;
  }

  /** Whether the failure is a bug, and so not a disk fault. */
  public boolean hasFailedUnexpectedly() {
    return failedBy == Cause.BUG;
  }

  /** Call before failing the log for a truncation that may not have reached the disk. */
  void onTruncationFailed() {
    failedInTruncation |= !isClosedOrFailed();
  }

  /** Whether the failure interrupted a truncation, which reopening may then undo. */
  public boolean hasFailedInTruncation() {
    BackgroundFiles background = log.state().background();
    return failedInTruncation || (background != null && background.hasInterruptedTruncation());
  }

  void fail(String reason) {
    fail(Cause.DISK, reason);
  }

  private void fail(Cause cause, String reason) {
    if (isClosedOrFailed()) {
      return;
    }
    failure = reason;
    failedBy = cause;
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

package dev.tidemark.log;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log's entry in {@link ActiveLogs}: whether it was used recently, whether it has open files, and
 * its next deadline. Every operation that may open a file must report here, or the file is never
 * closed. Owned by the log's shard.
 */
final class LogActivity {
  private static final Logger LOG = LoggerFactory.getLogger(LogActivity.class);

  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;
  private @Nullable ActiveLogs logs;
  private ActiveLogs.@Nullable Deadline due;
  private boolean active;
  private boolean open;
  private boolean recentlyUsed;

  LogActivity(PartitionLog log, LogState state, LogStatus status) {
    this.log = log;
    this.state = state;
    this.status = status;
  }

  /** Reports each use to {@code all}, which closes the log's files when it is idle. */
  void track(@Nullable ActiveLogs all) {
    logs = all;
    trackOpenFiles();
  }

  ActiveLogs.@Nullable Deadline due() {
    return due;
  }

  void setDue(ActiveLogs.@Nullable Deadline next) {
    due = next;
  }

  /** Whether the log is counted among those that may have open files. */
  boolean isOpen() {
    return open;
  }

  /** Marks the log active. Returns false if it already was. */
  boolean activate() {
    boolean was = active;
    active = true;
    return !was;
  }

  /** Records a use of the log, which may open files. */
  void touch() {
    recentlyUsed = true;
    if (!open && logs != null) {
      open = true;
      logs.onUsed(log, activate());
    }
  }

  /** Registers files that maintenance work has opened, without counting that as a use. */
  void trackOpenFiles() {
    if (!open && logs != null && state.hasOpenFiles()) {
      open = true;
      logs.onUsed(log, activate());
    }
  }

  /** Returns whether the log was used since the previous call. */
  boolean takeRecentlyUsed() {
    boolean was = recentlyUsed;
    recentlyUsed = false;
    return was;
  }

  /** Closes the files that were not used since the previous call. They are reopened on demand. */
  void releaseIdleFiles() throws IOException {
    for (int i = 0; i < state.segments.count(); i++) {
      state.segments.get(i).closeIfIdle();
    }
    if (!state.hasOpenFiles()) {
      state.clearPositionCache();
      log.releaseAppender();
    }
  }

  /**
   * Closes the idle files, or all files. Returns true if none remains open. A write error fails the
   * log, as it does in an append.
   */
  boolean closeFiles(boolean all) {
    try {
      releaseIdleFiles();
      if (all) {
        releaseIdleFiles();
      }
    } catch (IOException e) {
      LOG.warn(
          "{} has failed and rejects appends: {}",
          log.id(),
          status.failed("closing idle files", e).getMessage());
    }
    open = state.hasOpenFiles();
    return !open;
  }

  /** Marks the log inactive if it has no pending work, and returns whether it did. */
  boolean deactivateIfIdle() {
    trackOpenFiles();
    boolean busy =
        open
            || state.isChanged()
            || log.syncs().isFlushing()
            || log.syncs().needsFlush()
            || state.hasFilesToDelete();
    active = busy;
    return !busy;
  }

  /**
   * The wall-clock time at which retention or producer expiration is next due, or {@code MAX_VALUE}
   * for never. Returns {@code MIN_VALUE} if it is due now, or if finding out would require reading
   * a file and {@code mayReadFiles} is false. If the log had no open files before the call, it has
   * none afterwards.
   */
  long nextDueMs(boolean mayReadFiles) throws IOException {
    if (!status.allowsRetention()) {
      return Long.MAX_VALUE;
    }
    boolean wasOpen = state.hasOpenFiles();
    try {
      return Math.min(
          log.retention().dueMs(mayReadFiles),
          state.producers.firstExpiryMs(state.config().producerIdExpirationMs()));
    } finally {
      if (!wasOpen && state.hasOpenFiles()) {
        closeFiles(true);
      }
    }
  }

  void onCompactionDue() {
    if (logs != null) {
      logs.onCompactionDue(log);
    }
  }
}

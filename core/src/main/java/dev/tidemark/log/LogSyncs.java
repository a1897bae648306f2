package dev.tidemark.log;

import java.io.IOException;

/** How far a log is durable, and the ways to make more of it so. */
public final class LogSyncs {
  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;

  LogSyncs(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.status = log.status();
  }

  /** Everything below this offset survives a power loss, in a segment or in the journal. */
  public long durableEndOffset() {
    return state.flushes.durableEndOffset();
  }

  /** Everything below this offset is synced in the segments. At most the durable end offset. */
  public long syncedEndOffset() {
    return state.flushes.syncedEndOffset();
  }

  /**
   * The offset at which recovery starts after an unclean shutdown, as in
   * recovery-point-offset-checkpoint. At most the synced end offset, and often one less.
   */
  public long recoveryPoint() {
    return state.flushes.recoveryPoint();
  }

  /** Whether flush.messages or flush.ms requires a flush, or a rolled segment is not synced. */
  public boolean needsFlush() {
    return state.flushes.isDue(state.config(), state.clock.monotonicMs());
  }

  /** Whether a flush is in progress, in which case starting another seldom helps. */
  public boolean isFlushing() {
    return state.flushes.isInProgress();
  }

  /**
   * Prepares a flush of everything appended so far. Unless the task is empty, the caller must run
   * and complete it.
   */
  public FlushTask flush() throws IOException {
    try {
      return status.change(
          "flush",
          () -> {
            LogFlush flush = state.flushes.prepare();
            if (flush.isEmpty()) {
              state.flushes.finish(flush, null);
            }
            return new FlushTask(state.flushes, status, flush);
          });
    } finally {
      log.activity().trackOpenFiles();
    }
  }

  /**
   * Starts to make everything appended so far durable in the {@link Journal}, and notifies {@code
   * listener} in a later event. Returns false instead if the log must be flushed.
   */
  public boolean syncInJournal(Journal.Listener listener) {
    JournaledAppends journaled = state.flushes.journaled();
    return journaled != null && journaled.offer(listener);
  }

  /** Lets the log use the {@link Journal} even if its topic does not sync every record. */
  public void expectSyncs() {
    JournaledAppends journaled = state.flushes.journaled();
    if (journaled != null) {
      journaled.expectSyncs();
    }
  }

  /** Flushes on the calling thread. Blocks. */
  public void flushAndWait() throws IOException {
    flush().runAndComplete();
  }

  /**
   * Like {@link #flush}, but first rewrites the unsynced data, because the process that wrote it
   * may have died after a failed sync. Blocks.
   *
   * @param syncedByReplay the offset up to which a replay of the journal has synced the log, or 0
   */
  public FlushTask rewriteAndFlush(long syncedByReplay) throws IOException {
    UnsyncedRewrite.run(state, syncedByReplay);
    return flush();
  }
}

package dev.tidemark.log;

import java.io.IOException;

/** Closes a log. After a clean close, the log can be opened without recovery. */
final class LogClosing {
  private final LogState state;
  private final LogStatus status;

  LogClosing(LogState state, LogStatus status) {
    this.state = state;
    this.status = status;
  }

  void close(boolean clean) throws IOException {
    if (!status.transitionToClosed()) {
      return;
    }
    try {
      if (clean && writeOut()) {
        state.flushes.syncNow();
      }
    } finally {
      state.closeFiles();
    }
  }

  /** Writes in-memory state to files. Returns false if nothing needs a sync. */
  boolean writeOut() throws IOException {
    if (status.failure() != null) {
      throw new IOException(
          "The log " + state.id + " cannot be closed cleanly: " + status.failure());
    }
    // Segments in a running flush are not marked dirty but may be unsynced, and their files are
    // about to be closed.
    state.flushes.completeAll();
    if (state.isSaved()) {
      return false;
    }
    Segment active = state.segments.active();
    if (active.isAnythingDirty()) {
      active.seal();
      TxnIndexChecksum.update(state.dir, active.baseOffset());
    }
    if (!state.snapshots.has(state.logEndOffset) && state.needsProducerSnapshot()) {
      state.snapshots.take(state.logEndOffset, state.producers);
    }
    state.writeEpochs();
    state.closeFiles(); // close now, since thousands of logs may be waiting for the same sync
    return true;
  }

  /** Closes the log after the caller has synced what {@link #writeOut} wrote. */
  void closeSynced() throws IOException {
    if (status.transitionToClosed()) {
      state.markSynced();
      state.closeFiles();
    }
  }
}

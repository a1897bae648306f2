package dev.tidemark.log;

import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.TxnIndexChecksum;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes a log. After a clean close, the log can be opened without recovery. */
final class LogClosing {
  private static final Logger LOG = LoggerFactory.getLogger(LogClosing.class);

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
      state.manifest.close();
      finishRenames();
      state.closeFiles();
    }
  }

  /** No rename may run later, when the directory could belong to another log. */
  private void finishRenames() {
    try {
      state.dir.finish();
    } catch (IOException e) {
      LOG.debug("The renames of {} are left to recovery", state.id, e);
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
    state.dir.finish();
    JournaledAppends journaled = state.flushes.journaled();
    if (journaled != null) {
      journaled.onClosing();
    }
    saveManifest();
    if (state.isSaved()) {
      return false;
    }
    // The active segment creates its indexes on demand, and a clean start does not rebuild them.
    state.unsynced.markNamesChanged();
    Segment active = state.segments.active();
    if (active.isAnythingDirty()) {
      active.seal();
      TxnIndexChecksum.seal(state.dir, active.baseOffset(), active.txnSums());
      state.onTxnIndexSealed(active);
    }
    if (!state.snapshots.has(state.logEndOffset()) && state.needsProducerSnapshot()) {
      state.snapshots.take(state.logEndOffset(), state.producers);
    }
    state.writeEpochs();
    state.closeFiles(); // close now, since thousands of logs may be waiting for the same sync
    return true;
  }

  /** No record depends on the uncommitted edits, so a full disk need not make the close unclean. */
  private void saveManifest() {
    try {
      state.updateManifest(true);
      state.manifest.commit();
    } catch (IOException e) {
      LOG.warn(
          "Cannot write the manifest of {}; do not move its directory by hand: {}",
          state.id,
          e.getMessage());
    }
  }

  /** Closes the log after the caller has synced what {@link #writeOut} wrote. */
  void closeSynced() throws IOException {
    if (status.transitionToClosed()) {
      state.manifest.close();
      state.markSynced();
      state.closeFiles();
    }
  }
}

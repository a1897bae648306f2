package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.log.file.NewLogDirectory;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.TxnIndexChecksum;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a log directory and its maintenance need of a log's files. */
public final class LogFiles {
  private final PartitionLog log;
  private final LogState state;
  private final LogStatus status;

  LogFiles(PartitionLog log) {
    this.log = log;
    this.state = log.state();
    this.status = log.status();
  }

  /**
   * Writes the missing segment markers of a resumed log whose files were checked, and loads the
   * sums of its transaction indexes, as {@link PartitionLog#open} does. Blocks.
   */
  public void markSegments(List<String> fileNames) {
    TxnIndexChecksum.loadSums(state.dir, state.segments, fileNames);
    SegmentMarkers.complete(state.dir, state.segments);
  }

  /** False for an {@link PartitionLog#empty} log until its directory is created. */
  public boolean hasDirectory() {
    return !(state.dir.dir instanceof NewLogDirectory newDir) || newDir.isCreated();
  }

  /**
   * The input for {@link PartitionLog#resume}, or null if the log must be loaded from its files
   * next time.
   */
  public @Nullable LogSummary summary() {
    return log.failure() == null ? LogSummary.of(state) : null;
  }

  /** Moves rolls and segment renames off the shard, into these queues. */
  public void useBackground(Background background) {
    state.serveWith(new BackgroundFiles(log, status, background));
  }

  /** Brings a served log's manifest up to date in the background. */
  public void saveManifest() {
    try {
      state.updateManifest(false);
    } catch (IOException e) {
      status.failureLog().warn("Reading the manifest", e);
    }
    if (state.background() != null) {
      state.background().commitManifest();
    }
  }

  /** Whether the files still have segments that retention or compaction has removed. */
  public boolean hasPendingRenames() {
    return state.dir.isPending();
  }

  /** The size without the active segment. */
  public long closedBytes() {
    return log.sizeInBytes() - state.segments.active().size();
  }

  public int segmentCount() {
    return state.segments.count();
  }

  /** Returns and clears the names of the files that await deletion. Any thread may delete them. */
  public List<String> takeFilesToDelete() {
    return state.takeFilesToDelete();
  }

  /** Closes the files that were not used since the previous call. They are reopened on demand. */
  public void releaseIdleFiles() throws IOException {
    try {
      log.activity().releaseIdleFiles();
    } catch (IOException e) {
      throw status.failed("closing idle files", e);
    }
  }

  /** Returns whether the log's checkpoint entry has changed since the previous call. */
  public boolean takeChanged() {
    return state.takeChanged();
  }

  /**
   * The first half of a clean close: writes in-memory state to files. Returns false if nothing
   * needs a sync. Blocks while a flush runs on another thread.
   *
   * @throws IOException also if the log has failed
   */
  public boolean writeOut() throws IOException {
    return new LogClosing(state, status).writeOut();
  }

  /** Closes the log after {@link #writeOut} and a sync of everything in its directory. */
  public void closeSynced() throws IOException {
    new LogClosing(state, status).closeSynced();
  }
}

package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A snapshot of a log for a long read on a background thread. It opens the files itself, read-only,
 * and shares no state with the log. The shard may change those files meanwhile, so a result is
 * valid only if the view {@linkplain #isCurrent is still current} afterwards.
 */
final class LogView {
  private static final Logger LOG = LoggerFactory.getLogger(LogView.class);

  private final LogState original;
  private final LogState copy;
  private final int segmentRemovals;

  /** A read of the view's state. */
  interface Read<T> {
    T from(LogState state) throws IOException;
  }

  /** Call on the log's shard. Does no I/O. */
  LogView(LogState original) {
    this.original = original;
    this.segmentRemovals = original.segments.removals();
    Directory directory = new ReadOnlyDirectory(original.dir);
    copy = new LogState(original.id, directory, original.config, original.clock, original.manifest);
    copy.logStartOffset = original.logStartOffset;
    copy.logEndOffset = original.logEndOffset;
    copy.truncations = original.truncations;
    copy.epochs = LeaderEpochs.of(original.epochs.starts());
    for (int i = 0; i < original.segments.count(); i++) {
      copy.segments.add(original.segments.get(i).copyIn(directory));
    }
    for (long offset : original.snapshots.offsets()) {
      copy.snapshots.register(offset);
    }
  }

  /**
   * Blocks; runs on any thread. Returns null after a failure, which may only mean that a segment
   * was deleted. The caller then repeats the read on the log itself, which reports real failures.
   */
  <T> @Nullable T read(Read<T> read) {
    try {
      try {
        return read.from(copy);
      } finally {
        copy.closeFiles();
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("A background read of {} failed", copy.id, e);
      return null;
    }
  }

  /**
   * Call on the log's shard. False if records were removed or rewritten since the view was taken.
   */
  boolean isCurrent() {
    return original.truncations == copy.truncations
        && original.logStartOffset == copy.logStartOffset
        && original.segments.removals() == segmentRemovals;
  }
}

package dev.tidemark.log;

import dev.tidemark.log.file.ReadOnlyDirectory;
import dev.tidemark.shard.Failures;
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
    this.copy = original.viewIn(new ReadOnlyDirectory(original.dir));
  }

  /**
   * Blocks; runs on any thread. Returns null after a failure, which may only mean that a segment
   * was deleted. The caller then repeats the read on the log itself, which reports real failures.
   */
  <T> @Nullable T read(Read<T> read) {
    return Failures.<@Nullable T>getOrElse(
        () -> readOrThrow(read),
        e -> {
          LOG.debug("A background read of {} failed", copy.id, e);
          return null;
        });
  }

  /** Like {@link #read}, for a read that the shard cannot repeat. */
  <T> T readOrThrow(Read<T> read) throws IOException {
    try {
      return read.from(copy);
    } finally {
      copy.closeFiles();
    }
  }

  /**
   * Call on the log's shard. False if records were removed or rewritten since the view was taken.
   * Also false if a read has met a damaged transaction index, which this reports to the log.
   */
  boolean isCurrent() {
    long damaged = copy.lastDamagedTxnIndex();
    if (damaged >= 0
        && hasSameBatches()
        && original.txnIndexRebuilds() == copy.txnIndexRebuilds()) {
      original.onTxnIndexDamaged(original.segments.get(original.segments.floor(damaged)));
    }
    return damaged < 0 && hasSameBatches() && original.logStartOffset() == copy.logStartOffset();
  }

  /** Call on the log's shard. Whether its files still have all batches of the view. */
  boolean hasSameBatches() {
    return original.truncations() == copy.truncations()
        && original.segments.removals() == segmentRemovals;
  }
}

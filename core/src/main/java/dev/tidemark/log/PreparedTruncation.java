package dev.tidemark.log;

import dev.tidemark.env.Probe;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The reads that a truncation needs, done beforehand on a background thread. Rebuilding producer
 * state can scan a whole segment; finding the position brings its pages into the page cache.
 */
public final class PreparedTruncation {
  private final LogView view;
  private final long offset;
  private @Nullable Replayed replayed;

  private record Replayed(long endOffset, ProducerState producers) {}

  /** On the log's shard. */
  public PreparedTruncation(PartitionLog log, long offset) {
    this.view = log.view();
    this.offset = offset;
  }

  /** Blocks; runs on any thread, and must have ended before the truncation begins. */
  public void run() {
    replayed = view.read(this::replay);
  }

  private Replayed replay(LogState state) throws IOException {
    Segment segment = state.segments.get(Math.max(0, state.segments.floor(offset)));
    long endOffset = Math.min(offset, Truncation.boundary(segment, offset).offset());
    new ProducerReplay(state, false).run(endOffset);
    return new Replayed(endOffset, state.producers);
  }

  /** Whether the result may be used; to be asked before the log is truncated. */
  boolean isCurrent() {
    return view.isCurrent();
  }

  /** The producers of the log that ends at {@code endOffset}, or null if they were not replayed. */
  @Nullable ProducerState producersAt(long endOffset) {
    if (replayed == null || replayed.endOffset != endOffset) {
      return null;
    }
    Probe.PRODUCERS_REPLAYED_IN_BACKGROUND.reached();
    return replayed.producers;
  }
}

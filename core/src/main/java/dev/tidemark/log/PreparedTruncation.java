package dev.tidemark.log;

import dev.tidemark.env.Probe;
import dev.tidemark.log.producer.ProducerState;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentBoundary;
import dev.tidemark.log.segment.TimeIndex;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Does the reads of a truncation in advance, on a background thread. Rebuilding the producer state
 * or the largest timestamp can scan a whole segment, and finding the position loads its pages into
 * the page cache.
 */
public final class PreparedTruncation {
  private final LogView view;
  private final long offset;
  private @Nullable Replayed replayed;

  private record Replayed(long endOffset, ProducerState producers, TimeIndex.Entry maxTimestamp) {}

  /** Call on the log's shard. */
  public PreparedTruncation(PartitionLog log, long offset) {
    this.view = log.view();
    this.offset = offset;
  }

  /** Blocks. Runs on any thread, and must finish before the truncation starts. */
  public void run() {
    replayed = view.read(this::replay);
  }

  private Replayed replay(LogState state) throws IOException {
    Segment segment = state.segments.get(Math.max(0, state.segments.floor(offset)));
    SegmentBoundary end = LogTruncation.boundary(segment, offset);
    long endOffset = Math.min(offset, end.endOffset());
    new ProducerReplay(state, false).run(endOffset);
    return new Replayed(
        endOffset, state.producers, segment.maxTimestampBefore(end, state.clock.wallMs()));
  }

  /** Whether the result is still valid. Call before truncating the log. */
  boolean isCurrent() {
    return view.isCurrent();
  }

  /** The last segment's largest timestamp, or null if it was not found for that end offset. */
  TimeIndex.@Nullable Entry maxTimestampAt(long endOffset) {
    return replayed == null || replayed.endOffset != endOffset ? null : replayed.maxTimestamp;
  }

  /** The producer state at {@code endOffset}, or null if it was not replayed to that offset. */
  @Nullable ProducerState producersAt(long endOffset) {
    if (replayed == null || replayed.endOffset != endOffset) {
      return null;
    }
    Probe.PRODUCERS_REPLAYED_IN_BACKGROUND.reached();
    return replayed.producers;
  }
}

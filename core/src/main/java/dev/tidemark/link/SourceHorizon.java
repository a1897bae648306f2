package dev.tidemark.link;

import java.util.function.LongConsumer;

/**
 * An offset above every record that the source's cleaner had read when a mirror's replicas copied
 * their batches. It is a read point that was requested after those copies. A Fetch response will
 * not do, since a new leader's high watermark may be too low.
 */
final class SourceHorizon {
  private static final long UNKNOWN = Long.MAX_VALUE;

  private long offset = UNKNOWN;
  private long generation;

  /** {@link Long#MAX_VALUE} until the next read point. */
  long offset() {
    return offset;
  }

  /** Call when a replica may have copied compacted batches. */
  void forget() {
    offset = UNKNOWN;
    generation++;
  }

  /** Returns the receiver of the read point, which is -1 if the request fails. */
  LongConsumer onPointRequested() {
    long requestedIn = generation;
    return point -> {
      if (point >= 0 && requestedIn == generation && offset == UNKNOWN) {
        offset = point;
      }
    };
  }
}

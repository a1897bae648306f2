package dev.tidemark.link;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The read points that a mirror wants from its source. One ListOffsets request serves them all. */
final class SourceReadPoints {
  /** The newest requests, with and without a confirmation round. */
  private final Map<Boolean, LongConsumer> wanted = new TreeMap<>();

  private final SourceHorizon horizon = new SourceHorizon();

  void request(boolean round, LongConsumer done) {
    wanted.put(round, done);
  }

  boolean areWanted() {
    return !wanted.isEmpty();
  }

  /** Returns the receiver of the next read point, or null if none is wanted. */
  @Nullable LongConsumer take(long logEndOffset) {
    LongConsumer taken = wanted.values().stream().reduce(LongConsumer::andThen).orElse(null);
    wanted.clear();
    if (taken == null) {
      return null;
    }
    LongConsumer all = horizon.onPointRequested().andThen(taken);
    // A point below what was copied in this source epoch is that of a new topic of the same name.
    return offset -> all.accept(offset < logEndOffset ? -1 : offset);
  }

  /** See {@link SourceHorizon}. */
  long horizon() {
    return horizon.offset();
  }

  void forgetHorizon() {
    horizon.forget();
  }
}

package dev.tidemark.shard;

import dev.tidemark.env.Timers;

/**
 * Bounds a request's wait for another node. A connection's responses are sent in order, so a longer
 * wait would stop all of that client's other requests.
 */
@FunctionalInterface
public interface WaitLimit {
  /** For a standalone node, which waits only for its own disk. */
  WaitLimit NONE = onTimeout -> () -> {};

  /** Runs {@code onTimeout} when the limit has passed, unless the result is canceled. */
  Timers.Timer start(Runnable onTimeout);
}

package dev.tidemark.maintenance;

import dev.tidemark.env.Shard;
import java.util.List;
import java.util.function.Consumer;

/** Visits many partitions in several events, so that the shard serves requests in between. */
final class Visits {
  static final int PER_EVENT = 1_000;

  private final Shard shard;
  private boolean stopped;

  Visits(Shard shard) {
    this.shard = shard;
  }

  /**
   * Passes each item to {@code action}, and then runs {@code then}. The first step runs in the
   * current event. After {@link #stop}, nothing more runs.
   */
  <T> void forEach(List<T> items, Consumer<T> action, Runnable then) {
    step(items, 0, action, then);
  }

  private <T> void step(List<T> items, int from, Consumer<T> action, Runnable then) {
    if (stopped) {
      return;
    }
    int to = Math.min(items.size(), from + PER_EVENT);
    items.subList(from, to).forEach(action);
    if (to < items.size()) {
      shard.execute(() -> step(items, to, action, then));
    } else {
      then.run();
    }
  }

  void stop() {
    stopped = true;
  }
}

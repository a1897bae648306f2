package dev.tidemark.log;

import java.util.List;

/** Notifies those who wait for the same background task. */
final class Callbacks {
  private Callbacks() {}

  /**
   * Runs every callback, even if a bug in one throws. The first such exception is then rethrown.
   */
  static void runAll(List<? extends Runnable> callbacks) {
    RuntimeException first = null;
    for (Runnable callback : callbacks) {
      try {
        callback.run();
      } catch (RuntimeException e) {
        first = first == null ? e : first;
      }
    }
    if (first != null) {
      throw first;
    }
  }
}

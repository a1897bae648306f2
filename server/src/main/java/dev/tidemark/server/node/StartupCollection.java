package dev.tidemark.server.node;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Moves the objects of a process's startup to the old generation, which the first young collections
 * would otherwise do while clients wait.
 */
final class StartupCollection {
  /**
   * Just above the initial heap that bin/tidemark sets. A full collection would shrink a larger
   * one.
   */
  private static final long SMALL_HEAP_BYTES = 56 << 20;

  private static final AtomicBoolean HAS_RUN = new AtomicBoolean();

  private StartupCollection() {}

  /** Call when the node has loaded its metadata, and before it accepts clients. */
  static void runOnce() {
    if (!HAS_RUN.getAndSet(true) && Runtime.getRuntime().totalMemory() < SMALL_HEAP_BYTES) {
      System.gc();
    }
  }
}

package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import java.io.IOException;
import java.util.function.LongConsumer;

/** Measures the syncs of the metadata directory, for the {@link TimeoutFloor}. */
final class SyncTimer {
  private final Clock clock;
  private LongConsumer listener = durationMs -> {};

  /** A write that blocks until it is durable. */
  @FunctionalInterface
  interface DurableWrite {
    void run() throws IOException;
  }

  SyncTimer(Clock clock) {
    this.clock = clock;
  }

  void reportTo(LongConsumer durationsMs) {
    listener = durationsMs;
  }

  /** Runs a write that needs this many syncs, and reports their mean duration. */
  void measure(int syncs, DurableWrite write) throws IOException {
    long startMs = clock.monotonicMs();
    write.run();
    listener.accept((clock.monotonicMs() - startMs) / syncs);
  }
}

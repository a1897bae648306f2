package dev.tidemark.schemas.store;

import java.util.concurrent.TimeUnit;

/** When a request gives up, on the clock of {@link System#nanoTime}. */
public record Deadline(long atNs) {
  public static Deadline afterMs(long ms) {
    return new Deadline(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms));
  }

  /** At least 1, since sockets take 0 for no timeout. */
  public int remainingMs() {
    return (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(atNs - System.nanoTime()));
  }

  public boolean hasPassed() {
    return atNs - System.nanoTime() <= 0;
  }
}

package dev.tidemark.cli.records;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Counts the outcomes of writes, and says on standard error why they wait. Thread-safe. */
final class WriteProgress implements AutoCloseable {
  private static final long CHECK_INTERVAL_MS = 250;
  private static final long DIAGNOSE_AFTER_MS = 1_000;

  /** A first write can take a while in a healthy cluster, so a wait without a cause gets longer. */
  private static final long UNEXPLAINED_AFTER_MS = 10_000;

  private static final String UNEXPLAINED =
      "a leader has not acknowledged the write; if it hangs, the producer tries its successor after request.timeout.ms";

  private final WriteStall stall;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
  private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor();
  private volatile long progressNs;
  private volatile @Nullable String cause;

  WriteProgress(WriteStall stall) {
    this.stall = stall;
  }

  void startWatching() {
    var unused =
        watcher.scheduleWithFixedDelay(
            this::check, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  /** Call before the record is handed to the producer, which may block. */
  void onSending() {
    if (sent.get() == acknowledged.get()) {
      progressNs = System.nanoTime();
    }
    sent.incrementAndGet();
  }

  /** {@code outcome} is null for success. */
  void onOutcome(@Nullable Exception outcome) {
    if (outcome == null) {
      progressNs = System.nanoTime();
      acknowledged.incrementAndGet();
      cause = null;
    } else {
      failure.compareAndSet(null, outcome);
    }
  }

  long acknowledged() {
    return acknowledged.get();
  }

  /** The first failure. */
  @Nullable Exception failure() {
    return failure.get();
  }

  /** Why the writes were last found to wait; null if one has succeeded since. */
  @Nullable String cause() {
    return cause;
  }

  private long stalledMs() {
    boolean waits = sent.get() > acknowledged.get() && failure.get() == null;
    return waits ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNs) : 0;
  }

  private void check() {
    if (stalledMs() < DIAGNOSE_AFTER_MS) {
      return;
    }
    try {
      String found = stall.cause();
      if (found == null && cause == null && stalledMs() >= UNEXPLAINED_AFTER_MS) {
        found = UNEXPLAINED;
      }
      if (found != null && !found.equals(cause) && stalledMs() >= DIAGNOSE_AFTER_MS) {
        cause = found;
        System.err.println("Waiting: " + found + ".");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    var unused = watcher.shutdownNow();
  }
}

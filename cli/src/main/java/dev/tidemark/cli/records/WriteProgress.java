package dev.tidemark.cli.records;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Counts the outcomes of writes, and says on standard error why they wait. Thread-safe. */
final class WriteProgress implements AutoCloseable {
  private static final long CHECK_INTERVAL_MS = 100;

  /** Finding a frozen broker takes another second, and the cause is due 3 s after the start. */
  private static final long DIAGNOSE_AFTER_MS = 400;

  private static final long DIAGNOSIS_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A first write can take a while in a healthy cluster, so a wait without a cause gets longer. */
  private static final long UNEXPLAINED_AFTER_MS = 10_000;

  private static final String UNEXPLAINED =
      "a leader has not acknowledged the write; if it hangs, the producer tries its successor after request.timeout.ms";

  private final WriteStall stall;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final FailedLines failed = new FailedLines();
  private final ScheduledExecutorService watcher = Executors.newSingleThreadScheduledExecutor();
  private volatile long progressNs;
  private volatile long lastLine;
  private volatile @Nullable String cause;
  private long nextDiagnosisNs = System.nanoTime();

  WriteProgress(WriteStall stall) {
    this.stall = stall;
  }

  void startWatching() {
    var _ =
        watcher.scheduleWithFixedDelay(
            this::check, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * Call before the line's record is handed to the producer, which may block. Returns the receiver
   * of its outcome, which is null for success.
   */
  Consumer<@Nullable Exception> onSending(long line) {
    lastLine = line;
    if (sent.get() == acknowledged.get()) {
      progressNs = System.nanoTime();
    }
    sent.incrementAndGet();
    return outcome -> onOutcome(line, outcome);
  }

  private void onOutcome(long line, @Nullable Exception outcome) {
    if (outcome == null) {
      progressNs = System.nanoTime();
      acknowledged.incrementAndGet();
      cause = null;
    } else {
      failed.add(line, outcome);
    }
  }

  long acknowledged() {
    return acknowledged.get();
  }

  FailedLines failed() {
    return failed;
  }

  /** The last line that was handed to the producer. */
  long lastLine() {
    return lastLine;
  }

  /** Why the writes were last found to wait; null if one has succeeded since. */
  @Nullable String cause() {
    return cause;
  }

  private long stalledMs() {
    boolean waits = sent.get() > acknowledged.get() && failed.cause() == null;
    return waits ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - progressNs) : 0;
  }

  private void check() {
    if (stalledMs() < DIAGNOSE_AFTER_MS || System.nanoTime() - nextDiagnosisNs < 0) {
      return;
    }
    try {
      String found = stall.cause();
      nextDiagnosisNs = System.nanoTime() + DIAGNOSIS_PAUSE_NS;
      if (found == null && cause == null && stalledMs() >= UNEXPLAINED_AFTER_MS) {
        found = UNEXPLAINED;
      }
      boolean isVaguer = cause != null && WriteStall.NO_RESPONSE.equals(found);
      if (found != null && !found.equals(cause) && !isVaguer && stalledMs() >= DIAGNOSE_AFTER_MS) {
        cause = found;
        System.err.println("Waiting: " + found + ".");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    var _ = watcher.shutdownNow();
  }
}

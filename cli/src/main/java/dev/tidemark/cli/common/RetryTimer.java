package dev.tidemark.cli.common;

import dev.tidemark.server.SystemClock;

/** The pauses between a command's attempts, and the notice that says what it waits for. */
public final class RetryTimer {
  private static final long NOTICE_INTERVAL_MS = 5_000;

  private final long startMs = SystemClock.INSTANCE.monotonicMs();
  private final boolean repeatsNotice;
  private long nextNoticeMs = NOTICE_INTERVAL_MS;

  /** The clock starts now. Without {@code repeatsNotice}, only the first notice is printed. */
  public RetryTimer(boolean repeatsNotice) {
    this.repeatsNotice = repeatsNotice;
  }

  public long elapsedMs() {
    return SystemClock.INSTANCE.monotonicMs() - startMs;
  }

  /** Sleeps, after printing the problem if a notice is due. */
  public void pause(String problem, long pauseMs) throws InterruptedException {
    long elapsedMs = elapsedMs();
    if (elapsedMs >= nextNoticeMs) {
      System.err.println("Waiting: " + TextTable.escape(problem) + ".");
      nextNoticeMs = repeatsNotice ? elapsedMs + NOTICE_INTERVAL_MS : Long.MAX_VALUE;
    }
    Thread.sleep(pauseMs);
  }
}

package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.server.diagnosis.Phrases;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Repeats a backup on the calling thread, for {@code --every}.
 *
 * <p>A run is due one interval after the start of the last one, so a long run or a pause of the
 * process is followed by one run, not by all that were missed. After a start and after a failure,
 * the target's newest generation says when the last run was. Neither a restart loop nor retries
 * therefore add generations faster than the schedule, which would push out the history.
 */
final class BackupSchedule {
  private static final long FIRST_BACKOFF_MS = 10_000;
  private static final long MAX_BACKOFF_MS = 600_000;

  private final long intervalMs;
  private final Timer timer;
  private final Consumer<Exception> failures;

  /** One run, which opens and closes all that it needs. */
  interface Job {
    /**
     * Adds a generation and returns 0, unless the newest one is younger than {@code minAgeMs}. Then
     * it returns how long it takes that generation to reach this age.
     */
    long run(long minAgeMs) throws CommandException, InterruptedException;
  }

  /** A monotonic clock. */
  interface Timer {
    Timer SYSTEM =
        new Timer() {
          @Override
          public long nowMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
          }

          @Override
          public void sleep(long durationMs) throws InterruptedException {
            Thread.sleep(durationMs);
          }
        };

    long nowMs();

    void sleep(long durationMs) throws InterruptedException;
  }

  BackupSchedule(Duration interval, Timer timer, Consumer<Exception> failures) {
    this.intervalMs = interval.toMillis();
    this.timer = timer;
    this.failures = failures;
  }

  /** Ends only by an interrupt, or by a usage error, which no retry would cure. */
  void run(Job job) throws CommandException, InterruptedException {
    long minAgeMs = intervalMs;
    long backoffMs = FIRST_BACKOFF_MS;
    while (true) {
      long startMs = timer.nowMs();
      long waitMs;
      try {
        waitMs = job.run(minAgeMs);
        if (waitMs == 0) {
          waitMs = Math.max(0, startMs + intervalMs - timer.nowMs());
        }
        minAgeMs = 0;
        backoffMs = FIRST_BACKOFF_MS;
        System.out.println("The next backup starts " + after(waitMs) + ".");
      } catch (CommandException | RuntimeException e) {
        if (e instanceof CommandException known && known.exitCode() == ExitCodes.USAGE) {
          throw known;
        }
        if (Thread.interrupted()) {
          throw new InterruptedException(); // an interrupted channel fails with an I/O error
        }
        failures.accept(e);
        waitMs = Math.min(intervalMs, backoffMs);
        minAgeMs = intervalMs;
        backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
        System.err.println("The backup is tried again " + after(waitMs) + ".");
      }
      timer.sleep(waitMs);
    }
  }

  private static String after(long waitMs) {
    return waitMs == 0 ? "now" : "in " + Phrases.duration((waitMs + 999) / 1000);
  }
}

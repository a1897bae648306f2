package dev.tidemark.cli.common;

import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/** Repeats checks until one deadline. */
public final class Polling {
  private static final long INTERVAL_MS = 100;
  private static final long MAX_INTERVAL_MS = 2_000;

  private final Duration timeout;
  private long deadlineMs;

  /** A condition. */
  public interface Check {
    /** Returns what is still missing, or null if the condition holds. */
    @Nullable String missing() throws CommandException, IOException, InterruptedException;
  }

  public Polling(Duration timeout) {
    this.timeout = timeout;
    this.deadlineMs = LeaderReports.nowMs() + timeout.toMillis();
  }

  /** Grants the whole timeout again. */
  public void restart() {
    deadlineMs = LeaderReports.nowMs() + timeout.toMillis();
  }

  /** Brokers may restart meanwhile, so only a denial ends the wait early. */
  public void until(Check check) throws CommandException, IOException, InterruptedException {
    RetryTimer timer = new RetryTimer(true);
    while (true) {
      String missing;
      try {
        missing = check.missing();
      } catch (IOException e) {
        if (e.getCause() instanceof AuthorizationException) {
          throw e;
        }
        missing = FailureText.clause(e);
      }
      if (missing == null) {
        return;
      }
      if (LeaderReports.nowMs() >= deadlineMs) {
        throw CommandException.failed(
            "timed out after %s s: %s"
                .formatted(Phrases.number(timeout.toMillis() / 1000.0), missing));
      }
      // Each check may describe every topic, so a long wait polls less often.
      timer.pause(missing, Math.min(MAX_INTERVAL_MS, INTERVAL_MS + timer.elapsedMs() / 50));
    }
  }
}

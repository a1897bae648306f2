package dev.tidemark.cli.backup.transfer;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.RetryTimer;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;

/** Repeats requests through elections, restarts and metadata that has not spread yet. */
public record Retries(Duration timeout) {
  private static final long FIRST_BACKOFF_MS = 20;
  private static final long MAX_BACKOFF_MS = 1_000;

  /** An idempotent exchange with the cluster. It must not touch files. */
  public interface Attempt<T> {
    T run() throws IOException, ExecutionException, InterruptedException;
  }

  /** Repeats until the timeout, unless a broker's error is final. */
  public <T> T call(String action, Attempt<T> attempt)
      throws ClusterException, InterruptedException {
    RetryTimer timer = new RetryTimer(false);
    for (long backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs)) {
      try {
        return attempt.run();
      } catch (IOException | ExecutionException e) {
        Throwable cause = e.getCause();
        boolean isFinal = cause instanceof ApiException && !(cause instanceof RetriableException);
        // A denial gets its remedy from the command line, without a link's advice.
        String problem =
            "cannot %s: %s"
                .formatted(
                    action,
                    FailureText.clause(cause instanceof AuthorizationException ? cause : e));
        if (isFinal || timer.elapsedMs() >= timeout.toMillis()) {
          throw new ClusterException(problem, cause);
        }
        timer.pause(problem, backoffMs);
      }
    }
  }
}

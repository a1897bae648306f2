package dev.tidemark.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rate-limits the warnings about failed operations on one log. Clients retry many times a second,
 * so each failure is logged once per interval, with the number of suppressed ones. Reopening the
 * log resets the limiter. Owned by the log's shard.
 */
public final class FailureLogLimiter {
  /** The interval within which a failure is not logged again. */
  public static final long INTERVAL_MS = 600_000;

  /** The number of distinct failures that are logged per interval. */
  public static final int MAX_DISTINCT_FAILURES = 4;

  private static final Logger LOG = LoggerFactory.getLogger(FailureLogLimiter.class);

  private final LogState state;
  private final List<String> logged = new ArrayList<>(1);
  private long intervalStartMs;
  private int suppressed;

  FailureLogLimiter(LogState state) {
    this.state = state;
  }

  /**
   * Logs a failure, unless it was logged recently.
   *
   * @param operation the operation, such as "Read at 7"
   */
  public void warn(String operation, IOException cause) {
    String line = lineOf(operation, cause);
    if (line != null) {
      LOG.warn(line);
    }
  }

  /** Returns the line to log, or null if it is suppressed. */
  @Nullable String lineOf(String operation, IOException cause) {
    long nowMs = state.clock.monotonicMs();
    String message = String.valueOf(cause.getMessage());
    String more = "";
    if (!logged.isEmpty() && nowMs - intervalStartMs >= INTERVAL_MS) {
      more =
          suppressed == 0
              ? ""
              : "; %d more failures were suppressed since the last warning".formatted(suppressed);
      logged.clear();
      suppressed = 0;
    }
    if (logged.contains(message) || logged.size() >= MAX_DISTINCT_FAILURES) {
      suppressed++;
      return null;
    }
    if (logged.isEmpty()) {
      intervalStartMs = nowMs;
    }
    logged.add(message);
    return "%s of %s failed: %s%s; repeats are logged every %d minutes"
        .formatted(operation, state.id, message, more, INTERVAL_MS / 60_000);
  }
}

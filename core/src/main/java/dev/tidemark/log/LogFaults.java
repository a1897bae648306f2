package dev.tidemark.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rate-limits the warnings about failed operations on one log. Clients retry many times a second, so each failure is logged once per interval, with the number of suppressed ones. Reopening the log resets the limiter. Owned by the log's shard. */
public final class LogFaults {
  /** The interval within which a failure is not logged again. */
  public static final long QUIET_MS = 600_000;

  /** The number of distinct failures that are logged per interval. */
  public static final int MAX_FAULTS = 4;

  private static final Logger LOG = LoggerFactory.getLogger(LogFaults.class);

  private final LogState state;
  private final List<String> told = new ArrayList<>(1);
  private long beganMs;
  private int leftOut;

  LogFaults(LogState state) {
    this.state = state;
  }

  /**
 * Logs a failure, unless it was logged recently.
 *
 * @param what the operation, such as "Read at 7"
 */
  public void tell(String what, IOException why) {
    String line = lineOf(what, why);
    if (line != null) {
      LOG.warn(line);
    }
  }

  /** Returns the line to log, or null if it is suppressed. */
  @Nullable String lineOf(String what, IOException why) {
    long nowMs = state.clock.monotonicMs();
    String fault = String.valueOf(why.getMessage());
    String more = "";
    if (!told.isEmpty() && nowMs - beganMs >= QUIET_MS) {
      more = leftOut == 0 ? "" : "; %d more failures were suppressed since the last warning".formatted(leftOut);
      told.clear();
      leftOut = 0;
    }
    if (told.contains(fault) || told.size() >= MAX_FAULTS) {
      leftOut++;
      return null;
    }
    if (told.isEmpty()) {
      beganMs = nowMs;
    }
    told.add(fault);
    return "%s of %s failed: %s%s; repeats are logged every %d minutes"
        .formatted(what, state.id, fault, more, QUIET_MS / 60_000);
  }
}

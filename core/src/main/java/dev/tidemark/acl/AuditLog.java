package dev.tidemark.acl;

import dev.tidemark.env.Clock;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.internals.SecurityUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs decisions to Kafka's audit logger: denials at INFO, grants at DEBUG. A denied client retries
 * many times a second, so a repeated denial is logged once per window and cannot crowd out others.
 */
final class AuditLog {
  static final long WINDOW_MS = 10_000;
  static final int MAX_LINES_PER_WINDOW = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger("kafka.authorizer.logger");
  private static final int MAX_NAME_LENGTH = 300;

  private final Clock clock;
  private final Set<String> logged = new HashSet<>();
  private long windowStartMs;
  private boolean overflowed;

  AuditLog(Clock clock) {
    this.clock = clock;
  }

  void logDecision(Check check, String request, boolean allowed) {
    if (!allowed) {
      logOnce(() -> line(check, request, "Denied"));
    } else if (LOG.isDebugEnabled()) {
      LOG.debug("{}", line(check, request, "Allowed"));
    }
  }

  void logNotLoaded(Check check, String request) {
    logOnce(() ->
        line(check, request, "Denied")
            + " because the ACLs are not loaded yet. If this is a node of the cluster, add its principal to super.users.");
  }

  /**
   * Logs a denial once per window. The line is built only while the window is under its limit,
   * since one request may be denied thousands of times.
   */
  private void logOnce(Supplier<String> text) {
    long nowMs = clock.monotonicMs();
    if (logged.isEmpty() || nowMs - windowStartMs >= WINDOW_MS) {
      windowStartMs = nowMs;
      logged.clear();
      overflowed = false;
    }
    if (logged.size() < MAX_LINES_PER_WINDOW) {
      String line = text.get();
      if (logged.add(line)) {
        LOG.info("{}", line);
      }
    } else if (!overflowed) {
      overflowed = true;
      LOG.warn(
          "More than {} different denials within {} s; the others are not logged.",
          MAX_LINES_PER_WINDOW,
          WINDOW_MS / 1000);
    }
  }

  private static String line(Check check, String request, String result) {
    return "Principal = "
        + printable(check.principal().toString())
        + " is "
        + result
        + " operation = "
        + check.operation()
        + " from host = "
        + check.address().getHostAddress()
        + " on resource = "
        + SecurityUtils.resourceTypeName(check.type())
        + (check.name() == null ? ":ANY" : ":LITERAL:" + printable(check.name()))
        + " for request = "
        + request;
  }

  /**
   * Replaces control characters and truncates the name, so that a client cannot forge a log line
   * with it.
   */
  private static String printable(String name) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < Math.min(name.length(), MAX_NAME_LENGTH); i++) {
      char next = name.charAt(i);
      text.append(Character.isISOControl(next) ? '?' : next);
    }
    return name.length() > MAX_NAME_LENGTH ? text + "..." : text.toString();
  }
}

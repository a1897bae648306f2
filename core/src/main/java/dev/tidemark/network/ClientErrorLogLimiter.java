package dev.tidemark.network;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Timers;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.shard.BugReports;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.errors.ApiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the log lines that client errors cause. For each kind of error, a fixed number of lines is
 * logged per window, and the rest are only counted. Confined to one shard.
 */
public final class ClientErrorLogLimiter {
  private static final Logger LOG = LoggerFactory.getLogger(ClientErrorLogLimiter.class);

  /** The limit per kind and window. */
  public static final int MAX_LINES = 10;

  public static final long WINDOW_MS = 10_000;

  private static final int MAX_STACK_FRAMES = 3;

  /** The kinds of error, each of which has its own limit. */
  public enum Kind {
    BAD_REQUEST("closed connections"),
    OLD_CLIENT("connections closed after request versions that Kafka 4 has removed"),
    REQUEST_SIZE("connections closed after requests with an invalid size"),
    CONNECTION_REJECTED("rejected connections"),
    TLS_FAILED("connections with a TLS failure"),
    MEMORY_HELD("connections closed for holding request memory"),
    RESPONSES_NOT_READ("connections closed for not reading their responses"),
    AUTHENTICATION_FAILED("failed authentications"),
    FAILED_REQUEST("failed requests"),
    TOPIC_NOT_CREATED("topics that could not be auto-created");

    private final String text;

    Kind(String text) {
      this.text = text;
    }
  }

  private final Clock clock;
  private final Timers timers;
  private final ObjIntConsumer<Kind> onSuppressed;
  private final Map<Kind, Window> windows = new EnumMap<>(Kind.class);

  public ClientErrorLogLimiter(Clock clock, Timers timers) {
    this(clock, timers, ClientErrorLogLimiter::logSummary);
  }

  ClientErrorLogLimiter(Clock clock, Timers timers, ObjIntConsumer<Kind> onSuppressed) {
    this.onSuppressed = onSuppressed;
    this.clock = clock;
    this.timers = timers;
    for (Kind kind : Kind.values()) {
      windows.put(kind, new Window(kind));
    }
  }

  /** Returns whether the caller should log its line. If not, the line is counted as suppressed. */
  @SuppressWarnings("NullAway") // every kind has its window
  public boolean shouldLog(Kind kind) {
    return windows.get(kind).shouldLog();
  }

  /** Logs a failed request: at INFO if it is the client's fault, otherwise at ERROR. */
  void logFailure(String request, Throwable cause) {
    BugReports.report(cause);
    if (!shouldLog(Kind.FAILED_REQUEST)) {
      return;
    }
    if (cause instanceof ApiException) {
      LOG.info("{} was rejected: {}", request, cause.getMessage());
      return;
    }
    Object frames = Arrays.stream(cause.getStackTrace()).limit(MAX_STACK_FRAMES).toList();
    LOG.error("{} failed: {} at {}", request, ErrorText.shorten(cause.toString()), frames);
    LOG.debug("Stack trace of the failed request", cause);
  }

  private static void logSummary(Kind kind, int suppressed) {
    LOG.warn("{} more {} within {} s were not logged.", suppressed, kind.text, WINDOW_MS / 1000);
  }

  private final class Window {
    private final Kind kind;
    private long startMs;
    private int lines;
    private int suppressed;

    Window(Kind kind) {
      this.kind = kind;
    }

    boolean shouldLog() {
      long nowMs = clock.monotonicMs();
      if (lines == 0 || nowMs - startMs >= WINDOW_MS) {
        reportSuppressed();
        startMs = nowMs;
        lines = 0;
      }
      if (lines < MAX_LINES) {
        lines++;
        return true;
      }
      if (suppressed++ == 0) {
        timers.schedule(startMs + WINDOW_MS - nowMs, this::reportSuppressed);
      }
      return false;
    }

    private void reportSuppressed() {
      if (suppressed > 0) {
        onSuppressed.accept(kind, suppressed);
        suppressed = 0;
      }
    }
  }
}

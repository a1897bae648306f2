package dev.tidemark.shard;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the bugs that an owner has contained, and that therefore end no event. A client may be
 * able to repeat one at will, so each origin's stack trace is logged once per process. Thread-safe.
 */
public final class BugReports {
  private static final Logger LOG = LoggerFactory.getLogger(BugReports.class);
  private static final int MAX_ORIGINS = 1_000;
  private static final int ORIGIN_FRAMES = 8;
  private static final int MAX_FRAMES = 64;
  private static final int MAX_CAUSES = 8;
  private static final Set<String> LOGGED = new HashSet<>();
  private static final ThreadLocal<@Nullable Consumer<Throwable>> OBSERVER = new ThreadLocal<>();

  private BugReports() {}

  /** Ignores Kafka's exceptions, which stand for error codes, and the results of I/O errors. */
  public static void report(Throwable failure) {
    if (failure instanceof KafkaException
        || causesOf(failure).anyMatch(IOException.class::isInstance)) {
      return;
    }
    if (isNew(describe(failure, ORIGIN_FRAMES))) {
      LOG.error(
          "An internal error was contained. Its stack trace is logged only once.",
          withoutMessages(failure, MAX_CAUSES));
    }
    Consumer<Throwable> observer = OBSERVER.get();
    if (observer != null) {
      observer.accept(failure);
    }
  }

  /** Passes this thread's bugs to {@code observer} during {@code run}, each at least once. */
  public static <E extends Exception> void observe(
      Consumer<Throwable> observer, Failures.Step<E> run) throws E {
    Consumer<Throwable> outer = OBSERVER.get();
    OBSERVER.set(observer);
    try {
      run.run();
    } finally {
      OBSERVER.set(outer);
    }
  }

  private static synchronized boolean isNew(String origin) {
    return LOGGED.size() < MAX_ORIGINS && LOGGED.add(origin);
  }

  private static Stream<Throwable> causesOf(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }

  private static String describe(Throwable failure, int frames) {
    return failure.getClass().getName() + Arrays.toString(topFrames(failure, frames));
  }

  /** A message may quote users' data, at any length. */
  private static Throwable withoutMessages(Throwable failure, int causes) {
    Throwable cause = causes == 0 ? null : failure.getCause();
    Throwable copy =
        new Throwable(
            failure.getClass().getName(),
            cause == null ? null : withoutMessages(cause, causes - 1));
    copy.setStackTrace(topFrames(failure, MAX_FRAMES));
    return copy;
  }

  private static StackTraceElement[] topFrames(Throwable failure, int limit) {
    StackTraceElement[] frames = failure.getStackTrace();
    return Arrays.copyOf(frames, Math.min(limit, frames.length));
  }
}

package dev.tidemark.monitor;

import dev.tidemark.env.ContainedException;
import dev.tidemark.metrics.MetricVisitor;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The unexpected exceptions that events of one shard have thrown. Owned by that shard. */
public final class EventFailures {
  private static final String METRIC = "tidemark_event_failures_total";

  private long recovered;
  private long unrecovered;
  private @Nullable String first;

  /**
   * Describes an exception's type and origin. It omits the message, which may quote users' data.
   */
  public static String describe(Throwable failure) {
    String where =
        Arrays.stream(failure.getStackTrace())
            .map(StackTraceElement::getClassName)
            .filter(name -> name.startsWith("dev.tidemark."))
            .findFirst()
            .map(name -> " in " + name.substring(name.lastIndexOf('.') + 1))
            .orElse("");
    return failure.getClass().getSimpleName() + where;
  }

  public void add(Throwable failure) {
    if (failure instanceof ContainedException) {
      recovered++;
    } else if (unrecovered++ == 0) {
      first = describe(failure);
    }
  }

  /** The first failure that no component recovered from, if there was one. */
  List<String> unrecovered() {
    return first == null ? List.of() : List.of(first);
  }

  void visit(MetricVisitor visitor) {
    visitor.counter(METRIC, List.of("recovered", "true"), recovered);
    visitor.counter(METRIC, List.of("recovered", "false"), unrecovered);
  }
}

package dev.tidemark.testkit.spi;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A fault for some client requests, on any broker. All brokers share the instance, each on its own
 * thread.
 *
 * @param error Kafka's name of the error to return; empty for none
 * @param delayMs the delay of the response
 * @param left how many more requests it applies to
 * @param times how often it has occurred
 */
public record RequestFault(
    Filter filter, Kind kind, String error, long delayMs, AtomicInteger left, AtomicInteger times) {
  /** The effect of a fault. */
  public enum Kind {
    /** The response is held until the fault ends. */
    HOLD,
    /** The request is rejected with the error, without being handled. */
    REFUSE,
    /** The request is handled, but the response has the error. */
    ANSWER,
    /** The request is handled, but the connection closes before the response. */
    DROP,
    /** The response is delayed. */
    DELAY
  }

  /**
   * Selects requests.
   *
   * @param api the name in Kafka's {@code ApiKeys}
   * @param topic null for any partition
   * @param clientId null for any client
   */
  public record Filter(
      String api, @Nullable String topic, int partition, @Nullable String clientId) {}

  /** Claims one of the remaining requests. Returns false if none is left. */
  public boolean take() {
    return left.getAndUpdate(count -> Math.max(0, count - 1)) > 0;
  }
}

package dev.tidemark.testkit;

import org.jspecify.annotations.Nullable;

/**
 * A record that a producer sent, with the broker's response. {@link History#contentOf} has its
 * exact bytes and headers.
 *
 * @param brokerId the broker that responded
 * @param acks the request's acks: 1, or -1 for all
 * @param offset the acknowledged offset; -1 on an error
 * @param error the name in Kafka's {@code Errors}; {@code NONE} on success
 * @param key the key, decoded as UTF-8
 * @param value the value, decoded as UTF-8
 */
public record Write(
    String clientId,
    int brokerId,
    int acks,
    String topic,
    int partition,
    long offset,
    String error,
    @Nullable String key,
    @Nullable String value) {
  /** Whether the broker acknowledged the write. */
  public boolean isAcknowledged() {
    return error.equals("NONE");
  }
}

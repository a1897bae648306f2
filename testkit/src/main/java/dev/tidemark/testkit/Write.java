package dev.tidemark.testkit;

import org.jspecify.annotations.Nullable;

/**
 * A record that a producer sent, and what it was answered. {@link History#contentOf} has its exact
 * bytes and headers.
 *
 * @param brokerId who answered
 * @param acks what the producer asked for: 1, or -1 for all
 * @param offset where it was told that the record is; -1 with an error
 * @param error its name in Kafka's {@code Errors}; {@code NONE} for an acknowledgement
 * @param key its bytes read as UTF-8
 * @param value its bytes read as UTF-8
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
  /** Whether the producer was told that it is written. */
  public boolean isAcknowledged() {
    return error.equals("NONE");
  }
}

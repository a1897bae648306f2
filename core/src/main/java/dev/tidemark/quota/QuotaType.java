package dev.tidemark.quota;

import org.jspecify.annotations.Nullable;

/** The quotas that a broker enforces. */
public enum QuotaType {
  /** Bytes of Produce requests. */
  PRODUCE("producer_byte_rate", 1),
  /** Bytes of Fetch responses. */
  FETCH("consumer_byte_rate", 1),
  /** Nanoseconds spent on the data shard; one percent is 10 ms per second. */
  REQUEST("request_percentage", 10_000_000);

  private final String key;
  private final double unitsPerSecond;

  QuotaType(String key, double unitsPerSecond) {
    this.key = key;
    this.unitsPerSecond = unitsPerSecond;
  }

  /** Kafka's name of the quota. */
  public String key() {
    return key;
  }

  double unitsPerSecond(double value) {
    return value * unitsPerSecond;
  }

  public static @Nullable QuotaType ofKey(String key) {
    for (QuotaType type : values()) {
      if (type.key.equals(key)) {
        return type;
      }
    }
    return null;
  }
}

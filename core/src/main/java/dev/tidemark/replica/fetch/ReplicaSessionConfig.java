package dev.tidemark.replica.fetch;

/**
 * The leader's config for follower fetch sessions.
 *
 * @param highWatermarkLingerMs {@code tidemark.replica.hw.linger.ms}: how long the leader delays a
 *     response that has only a new high watermark, in case records arrive. Responding immediately
 *     would double the number of fetches (KAFKA-9731)
 * @param maxBytes {@code fetch.max.bytes}: the limit per response, which a first batch may exceed
 */
public record ReplicaSessionConfig(long highWatermarkLingerMs, int maxBytes) {
  private static final ReplicaSessionConfig DEFAULTS = new ReplicaSessionConfig(20, 55 << 20);

  public static ReplicaSessionConfig defaults() {
    return DEFAULTS;
  }
}

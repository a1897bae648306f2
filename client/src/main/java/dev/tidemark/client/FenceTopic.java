package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;

/**
 * The layout of the topic that orders fence claims, shared by this library and the HTTP API.
 *
 * <p>A claim is one record, written with {@code acks=all}. Its key is the fence's name and its
 * value describes the holder, both in UTF-8. The record's {@link Token} is the fencing token.
 */
public final class FenceTopic {
  /** The topic's name. The first claim creates it. */
  public static final String NAME = "_tidemark_fences";

  /** The only partition. */
  public static final int PARTITION = 0;

  /** The size limit for a fence's name and for a holder's description. */
  public static final int MAX_TEXT_BYTES = 255;

  private FenceTopic() {}

  /** Returns the replication factor for a cluster of this many brokers, fenced ones included. */
  public static short replicationFactor(int brokers) {
    return (short) Math.min(3, brokers);
  }

  /** Returns the topic configs to create the topic with. They suit any replication factor. */
  public static Map<String, String> configs(int replicationFactor) {
    return Map.of(
        "cleanup.policy", "compact",
        // A claimant may have to read its claim back after a newer one has superseded it.
        "min.compaction.lag.ms", "3600000",
        "segment.bytes", "16777216",
        // Brokers cap it at the number of replicas, which grows with the cluster.
        "min.insync.replicas", "2",
        "unclean.leader.election.enable", "false");
  }

  /**
   * Returns a claim's key.
   *
   * @throws IllegalArgumentException if the name is blank or too long
   */
  public static byte[] key(String name) {
    if (name.isBlank()) {
      throw new IllegalArgumentException(
          "The fence name is empty. Name the resource that it protects.");
    }
    return encode("fence name", name);
  }

  /**
   * Returns a claim's value. The holder is only for people who read the topic, and may be empty.
   *
   * @throws IllegalArgumentException if the holder is too long
   */
  public static byte[] value(String holder) {
    return encode("holder", holder);
  }

  private static byte[] encode(String field, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    if (bytes.length > MAX_TEXT_BYTES) {
      throw new IllegalArgumentException(
          "The " + field + " has " + bytes.length + " bytes. Use at most " + MAX_TEXT_BYTES + ".");
    }
    return bytes;
  }
}

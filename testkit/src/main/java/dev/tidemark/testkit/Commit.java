package dev.tidemark.testkit;

import java.util.Map;

/**
 * Topic configs for quorum commit, under which {@code acks=all} does not wait for the slowest
 * followers.
 *
 * <pre>{@code
 * cluster.createTopic("orders", 1, 3, Commit.majority(3));
 * }</pre>
 */
public final class Commit {
  private Commit() {}

  /**
   * Returns configs under which a record is committed once more than half of the topic's {@code
   * replicas} have it. {@code replicas} must be at least 3.
   */
  public static Map<String, String> majority(int replicas) {
    return any(replicas / 2, replicas);
  }

  /**
   * Returns configs under which a record is committed once the leader and any {@code followers}
   * followers have it, in a topic with {@code replicas} replicas.
   *
   * @throws IllegalArgumentException unless {@code followers} is from 1 to {@code replicas - 2}
   */
  public static Map<String, String> any(int followers, int replicas) {
    if (followers < 1 || followers > replicas - 2L) {
      throw new IllegalArgumentException(
          "quorum commit needs at least 3 replicas, and waits for some followers but not all; got %d followers of %d replicas"
              .formatted(followers, replicas));
    }
    return Map.of(
        "min.insync.replicas",
        String.valueOf(followers + 1),
        "tidemark.commit.slack",
        String.valueOf(replicas - followers - 1));
  }
}

package dev.tidemark.cli.verify;

import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Tells a follower that has deleted records too early, as one before 0.3.0 does with a wrong clock,
 * from one that was only first to delete expired ones.
 */
final class EarlyDeletion {
  /** Allows for the usual difference between clocks. */
  private static final long MARGIN_MS = 600_000;

  /** Asks a partition's leader. */
  interface Leader {
    /** The first offset with at least this timestamp, or -1. */
    long offsetFor(long timestampMs) throws IOException;
  }

  private EarlyDeletion() {}

  /** Returns the first offset that retention keeps, if the follower starts above it. */
  static OptionalLong firstMissing(
      Map<String, String> topicConfigs, long startOffset, long sizeBytes, long nowMs, Leader leader)
      throws IOException {
    long retentionBytes = Long.parseLong(topicConfigs.getOrDefault("retention.bytes", "-1").trim());
    long retentionMs = Long.parseLong(topicConfigs.getOrDefault("retention.ms", "-1").trim());
    if (!topicConfigs.getOrDefault("cleanup.policy", "").contains("delete")
        || (retentionBytes >= 0 && sizeBytes >= retentionBytes)) {
      return OptionalLong.empty();
    }
    long offset =
        leader.offsetFor(retentionMs < 0 ? 0 : Math.max(0, nowMs - retentionMs + MARGIN_MS));
    return offset >= 0 && offset < startOffset ? OptionalLong.of(offset) : OptionalLong.empty();
  }
}

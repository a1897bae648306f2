package dev.tidemark.metadata;

/**
 * The freshness that a topic requires of its reads.
 *
 * @param maxStalenessMs how stale a Fetch response may be; -1 for no bound, 0 for linearizable
 *     reads
 * @param confirmByRound whether a leader confirms its role with the controller instead of relying
 *     on its lease
 */
public record ReadConfig(long maxStalenessMs, boolean confirmByRound) {
  public static final String MAX_STALENESS_MS = "tidemark.read.max.staleness.ms";
  public static final String CONFIRM = "tidemark.read.confirm";
  public static final ReadConfig DEFAULT = new ReadConfig(-1, false);
}

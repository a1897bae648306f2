package dev.tidemark.monitor;

import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.Throughput;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Totals over the partitions that one broker leads.
 *
 * @param followers one entry per follower broker
 * @param lagging up to {@value #MAX_LAGGING} partitions, as {@code topic-index}, that have stalled
 *     or have a follower more than a second behind
 */
public record LeaderSummary(
    int underMinIsr,
    Throughput writeRate,
    CommitLatency commitLatency,
    List<Lag> followers,
    List<String> lagging) {
  static final int MAX_LAGGING = 100;
  private static final long LAGGING_MS = 1_000;

  /**
   * One follower broker's lag over these partitions. Offsets and bytes are sums; the times are
   * maximums.
   */
  public record Lag(int brokerId, long lagOffsets, long lagBytes, long lagMs, long lastFetchAgeMs) {
    /** Combines two entries for the same broker. */
    public Lag plus(Lag other) {
      return new Lag(
          brokerId,
          lagOffsets + other.lagOffsets,
          lagBytes + other.lagBytes,
          Math.max(lagMs, other.lagMs),
          Math.max(lastFetchAgeMs, other.lastFetchAgeMs));
    }
  }

  static final class Builder {
    private final Map<Integer, Lag> followers = new TreeMap<>();
    private final List<String> lagging = new ArrayList<>();
    private Throughput writeRate = Throughput.ZERO;
    private int underMinIsr;

    void add(PartitionLeader leader) {
      LeaderStatus status = leader.status();
      writeRate = writeRate.plus(status.writeRate());
      underMinIsr += status.underMinIsr() ? 1 : 0;
      long worstMs = status.stalledMs();
      for (FollowerStatus one : status.followers()) {
        followers.merge(
            one.brokerId(),
            new Lag(
                one.brokerId(),
                one.lagOffsets(),
                one.lagBytes(),
                one.lagMs(),
                one.lastFetchAgeMs()),
            Lag::plus);
        worstMs = Math.max(worstMs, one.lagMs());
      }
      if (worstMs > LAGGING_MS && lagging.size() < MAX_LAGGING) {
        lagging.add(leader.log().id().dirName());
      }
    }

    void addAll(Builder other) {
      writeRate = writeRate.plus(other.writeRate);
      underMinIsr += other.underMinIsr;
      other.followers.forEach((brokerId, lag) -> followers.merge(brokerId, lag, Lag::plus));
      other.lagging.stream().limit(MAX_LAGGING - lagging.size()).forEach(lagging::add);
    }

    LeaderSummary build(CommitLatency latency) {
      return new LeaderSummary(
          underMinIsr, writeRate, latency, List.copyOf(followers.values()), lagging);
    }
  }
}

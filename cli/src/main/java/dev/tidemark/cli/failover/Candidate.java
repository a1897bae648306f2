package dev.tidemark.cli.failover;

import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.monitor.LeaderlessLog;
import dev.tidemark.monitor.ReplicaStatus;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * A running replica of a leaderless partition, as a candidate for an unclean election. The losses
 * are lower bounds, because the brokers that are down may have more records than any running broker
 * has seen.
 *
 * @param lostOffsetsAtLeast how many offsets would be lost if this replica were elected
 * @param lostCommittedAtLeast how many of those are known to be committed
 */
public record Candidate(
    int broker,
    int lastEpoch,
    long logEndOffset,
    long highWatermark,
    long lostOffsetsAtLeast,
    long lostCommittedAtLeast) {
  /** Ranks the replicas, which are keyed by broker id, with the best candidate first. */
  static List<Candidate> rank(Map<Integer, ReplicaStatus> replicas) {
    Map<Integer, ReplicaReport> logs = new TreeMap<>();
    replicas.forEach((id, one) -> {
      if (one.leaderless() != null) {
        logs.put(
            id,
            new ReplicaReport(
                Uuid.ZERO_UUID,
                one.partition(),
                one.leaderEpoch(),
                ReplicaReport.Status.ONLINE,
                one.logStartOffset(),
                one.logEndOffset(),
                one.highWatermark(),
                one.leaderless().epochs()));
      }
    });
    long leaderEnd =
        replicas.values().stream()
            .map(ReplicaStatus::leaderless)
            .filter(Objects::nonNull)
            .max(
                Comparator.comparingInt(LeaderlessLog::seenEpoch)
                    .thenComparingLong(LeaderlessLog::seenEndOffset))
            .map(LeaderlessLog::seenEndOffset)
            .orElse(0L);
    return logs.entrySet().stream()
        .map(log -> of(log.getKey(), log.getValue(), logs.values(), leaderEnd))
        .sorted(
            Comparator.comparingLong(Candidate::lostCommittedAtLeast)
                .thenComparingInt(one -> -one.lastEpoch())
                .thenComparingLong(one -> -one.logEndOffset()))
        .toList();
  }

  private static Candidate of(
      int broker, ReplicaReport own, Collection<ReplicaReport> all, long leaderEnd) {
    long lost = Math.max(0, leaderEnd - own.logEndOffset());
    long committed = 0;
    for (ReplicaReport other : all) {
      long commonEnd = own.commonEndOffset(other);
      lost = Math.max(lost, other.logEndOffset() - commonEnd);
      committed = Math.max(committed, other.highWatermark() - commonEnd);
    }
    return new Candidate(
        broker, own.lastEpoch(), own.logEndOffset(), own.highWatermark(), lost, committed);
  }
}

package dev.tidemark.monitor;

import dev.tidemark.tier.RemoteStatus;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.TopicPartition;

/**
 * Where the records of tiered partitions are, as their leaders report it. The component names are
 * JSON fields.
 *
 * @param localBytes on the leaders' disks, whether or not the bucket has them too
 * @param lagBytes those of {@code localBytes} that the bucket does not have
 * @param overdueMs the longest time for which an upload has been due
 */
public record RemoteUsage(
    int partitions, long localBytes, long remoteBytes, long lagBytes, long overdueMs) {
  /** The totals of the tiered topics. A deposed leader's report yields to its successor's. */
  public static SortedMap<String, RemoteUsage> byTopic(List<ReplicationSnapshot> snapshots) {
    SortedMap<String, RemoteUsage> topics = new TreeMap<>();
    for (ReplicaStatus leader : leadersIn(snapshots)) {
      RemoteStatus remote = Objects.requireNonNull(leader.remote());
      topics.merge(
          leader.topic(),
          new RemoteUsage(
              1, leader.sizeBytes(), remote.remoteBytes(), remote.lagBytes(), remote.overdueMs()),
          RemoteUsage::plus);
    }
    return topics;
  }

  /** The leaders of the tiered partitions, in order. */
  public static Collection<ReplicaStatus> leadersIn(List<ReplicationSnapshot> snapshots) {
    Map<TopicPartition, ReplicaStatus> leaders = new TreeMap<>(ShardMonitor.ORDER);
    snapshots.stream()
        .flatMap(snapshot -> snapshot.replicas().stream())
        .filter(one -> one.leader() != null && one.remote() != null)
        .forEach(one ->
            leaders.merge(
                one.topicPartition(),
                one,
                BinaryOperator.maxBy(Comparator.comparingInt(ReplicaStatus::leaderEpoch))));
    return leaders.values();
  }

  private RemoteUsage plus(RemoteUsage other) {
    return new RemoteUsage(
        partitions + other.partitions,
        localBytes + other.localBytes,
        remoteBytes + other.remoteBytes,
        lagBytes + other.lagBytes,
        Math.max(overdueMs, other.overdueMs));
  }
}

package dev.tidemark.server.link;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.tier.RemoteStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * What the leaders of some partitions report.
 *
 * @param leaders without the partitions whose leader is missing or did not respond
 * @param syncs the links' syncs, by the broker that runs them
 * @param askedAtMs {@link #nowMs} before the first request
 */
public record LeaderReports(
    Map<TopicPartition, ReplicaStatus> leaders,
    Map<Integer, List<SyncStatus>> syncs,
    long askedAtMs) {
  private static final int TIMEOUT_MS = 5_000;

  public static long nowMs() {
    return SystemClock.INSTANCE.monotonicMs();
  }

  /** Asks all unfenced brokers at once. */
  public static LeaderReports fetch(ClusterCalls calls, List<TopicPartition> partitions)
      throws IOException {
    long askedAtMs = nowMs();
    var query = new SnapshotQuery(partitions, null, Long.MAX_VALUE, false);
    var pending =
        calls.brokers().stream()
            .filter(broker -> !broker.isFenced())
            .map(broker ->
                ClusterCalls.async(
                    () -> SnapshotCall.fetch(calls.caller(), broker, query, TIMEOUT_MS)))
            .toList();
    LeaderReports reports = new LeaderReports(new HashMap<>(), new TreeMap<>(), askedAtMs);
    List<Throwable> failures = new ArrayList<>();
    for (var response : pending) {
      try {
        response.join().filter(ReplicationSnapshot::serving).ifPresent(reports::add);
      } catch (CompletionException e) {
        failures.add(e);
      }
    }
    if (!pending.isEmpty() && failures.size() == pending.size()) {
      throw new IOException(
          "No broker reported its replicas: " + ClusterCalls.reason(failures.get(0)));
    }
    return reports;
  }

  private void add(ReplicationSnapshot snapshot) {
    syncs.put(snapshot.brokerId(), snapshot.links());
    for (ReplicaStatus replica : snapshot.replicas()) {
      if (replica.leader() != null) {
        leaders.merge(
            replica.topicPartition(),
            replica,
            BinaryOperator.maxBy(Comparator.comparingInt(ReplicaStatus::leaderEpoch)));
      }
    }
  }

  /** Null unless the partition is a mirror whose leader has reported. */
  public @Nullable MirrorStatus mirror(TopicPartition partition) {
    ReplicaStatus leader = leaders.get(partition);
    return leader == null ? null : leader.mirror();
  }

  /** Raises the local sizes of tiered partitions to those of their whole logs. */
  public void addHistoryTo(Map<TopicPartition, Long> sizes) {
    leaders.forEach((partition, leader) -> {
      RemoteStatus remote = leader.remote();
      if (remote != null) {
        sizes.merge(partition, remote.remoteBytes() + remote.lagBytes(), Math::max);
      }
    });
  }

  public MirrorPosition position(TopicPartition partition) {
    ReplicaStatus leader = leaders.get(partition);
    MirrorStatus mirror = mirror(partition);
    return leader == null || mirror == null
        ? MirrorPosition.UNKNOWN
        : new MirrorPosition(
            mirror.lagMs(),
            leader.lastStableOffset(),
            leader.highWatermark(),
            leader.logEndOffset());
  }

  /** Null if no broker has reported a sync for the link. */
  public @Nullable SyncStatus sync(String link) {
    return syncs.values().stream()
        .flatMap(List::stream)
        .filter(one -> one.link().equals(link))
        .findFirst()
        .orElse(null);
  }
}

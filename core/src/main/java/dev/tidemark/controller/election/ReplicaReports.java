package dev.tidemark.controller.election;

import dev.tidemark.metadata.ReplicaReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/** The reports in each broker's latest heartbeat. Owned by the control shard. */
public final class ReplicaReports {
  private final Map<Integer, Reported> byBroker = new HashMap<>();

  private record Reported(long brokerEpoch, Map<PartitionKey, ReplicaReport> replicas) {}

  /** Replaces the broker's reports; returns whether it has any. */
  public boolean onHeartbeat(BrokerHeartbeatRequestData request) {
    Map<PartitionKey, ReplicaReport> replicas = new HashMap<>();
    for (ReplicaReport report : ReplicaReportsField.get(request)) {
      replicas.put(new PartitionKey(report.topicId(), report.partition()), report);
    }
    byBroker.put(request.brokerId(), new Reported(request.brokerEpoch(), replicas));
    return !replicas.isEmpty();
  }

  /**
   * The report of this incarnation in this leader epoch, or null. An offline report from another
   * leader epoch is returned as unavailable.
   */
  @Nullable ReplicaReport of(BrokerRegistration broker, PartitionKey key, int leaderEpoch) {
    Reported reported = byBroker.get(broker.id());
    if (reported == null || reported.brokerEpoch != broker.epoch()) {
      return null;
    }
    ReplicaReport report = reported.replicas.get(key);
    if (report == null || report.leaderEpoch() == leaderEpoch) {
      return report;
    }
    // An offline log may have been repaired since, so it is not treated as lost, but it is still a
    // poor candidate.
    return report.isOnline() ? null : report.asUnavailable();
  }

  /** The topics for which the broker has reported a drained partition, sorted. */
  public List<Uuid> drainedTopics(int brokerId) {
    Reported reported = byBroker.get(brokerId);
    return reported == null
        ? List.of()
        : reported.replicas.values().stream()
            .filter(report -> report.status() == ReplicaReport.Status.DRAINED)
            .map(ReplicaReport::topicId)
            .distinct()
            .sorted()
            .toList();
  }
}

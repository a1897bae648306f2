package dev.tidemark.server.diagnosis;

import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.maintenance.OverdueRemoval.Obstacle;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import java.util.Arrays;
import java.util.List;

/** Reports the replicas in which retention or compaction has stalled. */
final class RemovalChecks {
  /** As in the alert TidemarkRemovalOverdue. A pass over a large log can take many minutes. */
  private static final long MAX_OVERDUE_MS = 3_600_000;

  private record Advice(String cause, String remedy) {}

  private RemovalChecks() {}

  static void run(BrokerReport report, List<Observation> found) {
    ReplicationSnapshot snapshot = report.snapshot();
    if (snapshot != null) {
      snapshot.overdue().stream()
          .filter(one -> one.overdueMs() >= MAX_OVERDUE_MS)
          .forEach(one -> found.add(overdue(report.node().id(), one)));
    }
  }

  private static Observation overdue(int brokerId, OverdueRemoval removal) {
    Advice advice = adviceOn(removal.obstacle());
    String problem =
        (removal.isCompaction() ? "Compaction" : "Retention")
            + " of %s has been overdue for "
            + Phrases.duration(removal.overdueMs() / 1000)
            + ", because "
            + advice.cause();
    return Observation.of(
            Severity.WARNING,
            "removal-overdue",
            "broker " + brokerId,
            problem.formatted(removal.topic() + "-" + removal.partition()),
            advice.remedy(),
            "tidemark log-dirs --broker " + brokerId)
        .naming(removal.topic(), problem.formatted("a partition"))
        .groupedBy(brokerId);
  }

  private static Advice adviceOn(String name) {
    // A later release may name an obstacle that this one does not know.
    Obstacle obstacle =
        Arrays.stream(Obstacle.values())
            .filter(one -> one.name().equals(name))
            .findFirst()
            .orElse(Obstacle.FAILURE);
    return switch (obstacle) {
      case UNCONFIRMED_LEADER ->
          new Advice(
              "neither a controller nor its followers confirm this leader.",
              "Start the controllers, or restore the broker's connection to them.");
      case UNCOMMITTED ->
          new Advice(
              "its oldest segment has records that are not committed.",
              "Start the partition's other brokers, or free their disks.");
      case SLOW_CLOCK ->
          new Advice(
              "the broker's clock is behind.",
              "Synchronize the clocks of all nodes, for example with NTP.");
      case FUTURE_TIMESTAMP ->
          new Advice(
              "its oldest segment has a timestamp far in the future.",
              "Delete that segment's records with 'tidemark topic delete-records TOPIC -p PARTITION --before OFFSET', and lower message.timestamp.after.max.ms.");
      case CLEANER_DISABLED ->
          new Advice(
              "the broker has log.cleaner.enable=false.",
              "Remove that line from its config file, and restart it.");
      case CLEANER_BUSY ->
          new Advice(
              "the cleaner is too slow, or the replica is moving to another log directory.",
              "Raise log.cleaner.io.max.bytes.per.second and log.cleaner.dedupe.buffer.size.");
      case FAILURE ->
          new Advice(
              "it keeps failing.",
              "The broker's log has the cause, in warnings that name the partition. 'tidemark verify' finds damage.");
    };
  }
}

package dev.tidemark.cli.health;

import dev.tidemark.compare.ReplicaDifference;
import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationEvent;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.replica.FollowerStatus;
import dev.tidemark.replica.LeaderStatus;
import dev.tidemark.scrub.DamagedRange;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;

/** Finds slow followers, stalled commits and unstable leadership in one broker's snapshot. */
final class ReplicationChecks {
  private static final long STALLED_MS = 5_000;
  private static final long LAGGING_MS = 5_000;
  private static final int FLAPPING_ELECTIONS = 4;
  private static final double COMMIT_P99_MS = 500;
  private static final long RECENT_MS = 3_600_000;

  private ReplicationChecks() {}

  static void run(ReplicationSnapshot snapshot, List<Finding> found) {
    double p99Ms = snapshot.summary().commitLatency().p99Ms();
    if (p99Ms > COMMIT_P99_MS) {
      found.add(
          new Finding(
              Severity.WARNING,
              "commit-latency",
              "broker " + snapshot.brokerId(),
              "The p99 of its commit latency is " + Math.round(p99Ms) + " ms.",
              "Look for a slow follower or disk.",
              "tidemark catch-up"));
    }
    for (ReplicationEvent event : snapshot.events()) {
      if (event.kind() == ReplicationEvent.Kind.UNCLEAN_ELECTION
          && snapshot.timestampMs() - event.timestampMs() < RECENT_MS) {
        found.add(
            new Finding(
                Severity.CRITICAL,
                "unclean-election",
                event.topic() + "-" + event.partition(),
                "Broker %d was elected uncleanly in epoch %d."
                    .formatted(event.brokerId(), event.leaderEpoch()),
                "Check for lost records.",
                "tidemark lost-tail list"));
      }
    }
    for (DamagedRange range : snapshot.damage()) {
      found.add(
          new Finding(
              Severity.CRITICAL,
              "damaged-replica",
              range.topic() + "-" + range.partition(),
              "Broker %d has damage at %s.".formatted(snapshot.brokerId(), range.damage()),
              "Start the other replicas, so that the scrubber can repair it, and check the disk.",
              SuggestedCommand.of("verify --partition " + range.partition(), range.topic(), "")));
    }
    snapshot.differences().forEach(one -> found.add(finding(one)));
    for (ReplicaStatus replica : snapshot.replicas()) {
      if (replica.leader() != null) {
        checkLeader(replica, replica.leader(), found);
      }
    }
  }

  private static Finding finding(ReplicaDifference difference) {
    String subject = difference.topic() + "-" + difference.partition();
    String verify =
        SuggestedCommand.of("verify --partition " + difference.partition(), difference.topic(), "");
    String lostTails = "tidemark lost-tail list --topic=" + difference.topic();
    return switch (difference.state()) {
      case NO_MAJORITY ->
          new Finding(
              Severity.CRITICAL,
              "replica-differs",
              subject,
              difference.describe(),
              "Nothing is deleted. Start the other replicas, or choose one yourself: see docs/operations.md#when-replicas-differ.",
              verify);
      case REPAIRING ->
          new Finding(
              Severity.CRITICAL,
              "replica-differs",
              subject,
              difference.describe(),
              "Let it catch up. If it does not, check that its disk has space for a lost tail.",
              lostTails);
      case UNREADABLE ->
          new Finding(
              Severity.CRITICAL,
              "replica-unreadable",
              subject,
              difference.describe(),
              "Let the scrubber repair it, or replace the replica: see docs/operations.md#when-a-replica-is-damaged.",
              verify);
      case REPAIRED ->
          new Finding(
              Severity.WARNING,
              "replica-repaired",
              subject,
              difference.describe(),
              "Consumers may have read the records that differed, which are kept as a lost tail.",
              lostTails);
    };
  }

  private static void checkLeader(ReplicaStatus replica, LeaderStatus leader, List<Finding> found) {
    String subject = replica.topicPartition().toString();
    if (replica.recentElections() >= FLAPPING_ELECTIONS) {
      found.add(
          new Finding(
              Severity.WARNING,
              "flapping-epoch",
              subject,
              "It had " + replica.recentElections() + " elections in ten minutes.",
              "Find the broker that pauses or restarts. If it is the preferred leader, choose another:",
              "tidemark failover --partition=" + subject + " --make-preferred --dry-run"));
    }
    if (leader.stalledMs() >= STALLED_MS) {
      List<Integer> behind =
          leader.followers().stream()
              .filter(one -> one.logEndOffset() <= replica.highWatermark())
              .map(FollowerStatus::brokerId)
              .toList();
      found.add(
          new Finding(
              Severity.CRITICAL,
              "stalled-high-watermark",
              subject,
              "The high watermark has stayed at %d for %d s; the log end offset is %d."
                  .formatted(
                      replica.highWatermark(), leader.stalledMs() / 1000, replica.logEndOffset()),
              behind.isEmpty()
                  ? "Check the replicas' disks."
                  : "Start or restart the followers that it waits for: " + behind + ".",
              "tidemark catch-up --topic=" + replica.topic()));
    }
    for (FollowerStatus follower : leader.followers()) {
      double applied = follower.applyRate().bytesPerSecond();
      double written = leader.writeRate().bytesPerSecond();
      if (follower.lagMs() >= LAGGING_MS && applied <= written) {
        found.add(
            new Finding(
                Severity.WARNING,
                "apply-below-write",
                subject,
                "Broker %d is %d offsets behind, and replicates %s/s while producers write %s/s."
                    .formatted(
                        follower.brokerId(),
                        follower.lagOffsets(),
                        Units.megabytes(applied),
                        Units.megabytes(written)),
                "Check that it runs, and its replication throttle, disk and network.",
                "tidemark catch-up --broker " + follower.brokerId()));
      }
    }
  }
}

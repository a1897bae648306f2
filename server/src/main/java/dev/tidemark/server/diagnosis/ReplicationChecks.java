package dev.tidemark.server.diagnosis;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationEvent;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.scrub.DamagedRange;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/** Finds slow followers, stalled commits and unstable leadership in one broker's snapshot. */
final class ReplicationChecks {

  private static final double COMMIT_P99_MS = 500;
  private static final long RECENT_MS = 3_600_000;

  private ReplicationChecks() {}

  static void checkRecords(ReplicationSnapshot snapshot, List<Observation> found) {

    for (ReplicationEvent event : snapshot.events()) {
      if (event.kind() == ReplicationEvent.Kind.UNCLEAN_ELECTION
          && snapshot.timestampMs() - event.timestampMs() < RECENT_MS) {
        found.add(
            Observation.of(
                    Severity.CRITICAL,
                    "unclean-election",
                    event.topic() + "-" + event.partition(),
                    "Broker %d was elected uncleanly in epoch %d."
                        .formatted(event.brokerId(), event.leaderEpoch()),
                    "Check for lost records.",
                    "tidemark lost-tail list")
                .in(event.topic())
                .proving(new Fault.Rewrite(new TopicPartition(event.topic(), event.partition())))
                .grouped());
      }
    }
    for (DamagedRange range : snapshot.damage()) {
      found.add(
          Observation.of(
                  Severity.CRITICAL,
                  "damaged-replica",
                  range.topic() + "-" + range.partition(),
                  "Broker %d has damage at %s.".formatted(snapshot.brokerId(), range.damage()),
                  "Start the other replicas, so that the scrubber can repair it, and check the disk. If it stays, see docs/troubleshoot/partitions.md#when-a-replica-is-damaged.",
                  SuggestedCommand.of("verify --partition " + range.partition(), range.topic(), ""))
              .in(range.topic())
              .proving(
                  new Fault.Replica(
                      new TopicPartition(range.topic(), range.partition()), snapshot.brokerId()))
              .groupedBy(snapshot.brokerId()));
    }
    snapshot.differences().forEach(one -> found.add(linked(one)));
  }

  /** Finds what is slow or unstable, which ranks below lost or wrong records. */
  static void checkProgress(
      ReplicationSnapshot snapshot, QueuedMoves queued, List<Observation> found) {
    for (ReplicaStatus replica : snapshot.replicas()) {
      if (replica.leader() != null) {
        checkLeader(replica, replica.leader(), one -> queued.contains(replica, one), found);
      }
    }
    double p99Ms = snapshot.summary().commitLatency().p99Ms();
    if (p99Ms > COMMIT_P99_MS) {
      found.add(
          Observation.of(
                  Severity.WARNING,
                  "commit-latency",
                  "broker " + snapshot.brokerId(),
                  "The p99 of its commit latency is " + Math.round(p99Ms) + " ms.",
                  "Look for a slow follower or disk.",
                  "tidemark catch-up")
              .causedBy(new Fault.NoController(), new Fault.Broker(snapshot.brokerId()))
              .causedBy(
                  snapshot.summary().followers().stream()
                      .<Fault>map(one -> new Fault.Broker(one.brokerId()))
                      .toList()));
    }
  }

  private static Observation linked(ReplicaDifference difference) {
    TopicPartition partition = new TopicPartition(difference.topic(), difference.partition());
    Fault replica = new Fault.Replica(partition, difference.brokerId());
    Observation found = finding(difference).in(difference.topic());
    Observation linked =
        switch (difference.state()) {
          case NO_MAJORITY -> found.proving(replica);
          case REPAIRING -> found.proving(replica).proving(new Fault.Rewrite(partition));
          case UNREADABLE -> found.causedBy(replica);
          case REPAIRED -> found.proving(new Fault.Rewrite(partition));
        };
    return linked.groupedBy(difference.brokerId());
  }

  private static Observation finding(ReplicaDifference difference) {
    String subject = difference.topic() + "-" + difference.partition();
    String verify =
        SuggestedCommand.of("verify --partition " + difference.partition(), difference.topic(), "");
    String lostTails = "tidemark lost-tail list --topic=" + difference.topic();
    return switch (difference.state()) {
      case NO_MAJORITY ->
          Observation.of(
              Severity.CRITICAL,
              "replica-differs",
              subject,
              difference.describe(),
              "Nothing is deleted. Start the other replicas, or choose one yourself: see docs/troubleshoot/partitions.md#when-replicas-differ.",
              verify);
      case REPAIRING ->
          Observation.of(
              Severity.CRITICAL,
              "replica-differs",
              subject,
              difference.describe(),
              "Let it catch up. If it does not, check that its disk has space for a lost tail.",
              lostTails);
      case UNREADABLE ->
          Observation.of(
              Severity.CRITICAL,
              "replica-unreadable",
              subject,
              difference.describe(),
              "Let the scrubber repair it, or replace the replica: see docs/troubleshoot/partitions.md#when-a-replica-is-damaged.",
              verify);
      case REPAIRED ->
          Observation.of(
              Severity.WARNING,
              "replica-repaired",
              subject,
              difference.describe(),
              "Consumers may have read records that differed, which are kept as a lost tail. If the replica only lacked old records, check its broker's clock.",
              lostTails);
    };
  }

  static void checkLeader(
      ReplicaStatus replica,
      LeaderStatus leader,
      Predicate<FollowerStatus> isQueued,
      List<Observation> found) {
    String subject = replica.topicPartition().toString();
    if (replica.recentElections() >= ReplicaStatus.FLAPPING_ELECTIONS) {
      found.add(
          Observation.of(
                  Severity.WARNING,
                  "flapping-epoch",
                  subject,
                  "It had " + replica.recentElections() + " elections in ten minutes.",
                  "Find the broker that pauses or restarts. If it is the preferred leader, choose another.",
                  "tidemark failover --partition=" + subject + " --make-preferred --dry-run")
              .in(replica.topic())
              .grouped());
    }
    if (leader.stalledMs() >= ReplicaStatus.BEHIND_MS) {
      List<Integer> behind =
          leader.followers().stream()
              .filter(one -> one.logEndOffset() <= replica.highWatermark())
              .map(FollowerStatus::brokerId)
              .toList();
      found.add(
          Observation.of(
                  Severity.CRITICAL,
                  "stalled-high-watermark",
                  subject,
                  "The high watermark has stayed at %d for %d s; the log end offset is %d."
                      .formatted(
                          replica.highWatermark(),
                          leader.stalledMs() / 1000,
                          replica.logEndOffset()),
                  behind.isEmpty()
                      ? "Check the replicas' disks."
                      : "Start or restart the followers that it waits for: " + behind + ".",
                  "tidemark catch-up --topic=" + replica.topic())
              .in(replica.topic())
              .causedBy(Fault.ofReplicas(replica.topicPartition(), behind))
              .causedBy(
                  behind.stream()
                      .<Fault>map(id -> new Fault.Lag(replica.topicPartition(), id))
                      .toList())
              .groupedBy(replica.leaderId()));
    }
    for (FollowerStatus follower : leader.followers()) {
      double applied = follower.applyRate().bytesPerSecond();
      double written = leader.writeRate().bytesPerSecond();
      if (follower.lagMs() >= ReplicaStatus.BEHIND_MS
          && applied <= written
          && !isQueued.test(follower)) {
        found.add(
            Observation.of(
                    Severity.WARNING,
                    "apply-below-write",
                    subject,
                    "Broker %d is %d offsets behind, and %s."
                        .formatted(
                            follower.brokerId(),
                            follower.lagOffsets(),
                            applied == 0
                                ? "is not replicating"
                                : "replicates %s/s while producers write %s/s"
                                    .formatted(
                                        Phrases.megabytes(applied), Phrases.megabytes(written))),
                    "Check that it runs, and its replication throttle, disk and network.",
                    "tidemark catch-up --broker " + follower.brokerId())
                .in(replica.topic())
                .causedBy(Fault.ofReplicas(replica.topicPartition(), List.of(follower.brokerId())))
                .proving(new Fault.Lag(replica.topicPartition(), follower.brokerId()))
                .groupedBy(follower.brokerId()));
      }
    }
  }
}

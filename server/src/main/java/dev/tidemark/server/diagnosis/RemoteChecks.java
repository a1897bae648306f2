package dev.tidemark.server.diagnosis;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.DiskUsage;
import dev.tidemark.server.survey.Survey;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.RemoteStatus;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds what keeps tiered topics from uploading their records, or from serving their history. */
final class RemoteChecks {
  private static final String STATUS = "tidemark remote status";

  /** As long as {@link DiskUsage#isLow} looks ahead. */
  private static final long CRITICAL_SECONDS = 6 * 3_600;

  private RemoteChecks() {}

  static void run(Survey survey, List<Observation> found) {
    for (BrokerReport report : survey.reports().values()) {
      ReplicationSnapshot snapshot = report.snapshot();
      if (snapshot == null || snapshot.bucket() == null) {
        continue;
      }
      DiskUsage disk = firstToFill(report);
      checkBucket(snapshot.brokerId(), snapshot.bucket(), disk, found);
      for (ReplicaStatus replica : snapshot.replicas()) {
        if (replica.remote() != null) {
          checkPartition(replica, replica.remote(), disk, found);
        }
      }
    }
  }

  private static void checkBucket(
      int broker, BucketStatus bucket, @Nullable DiskUsage disk, List<Observation> found) {
    String state;
    String remedy;
    String command = STATUS;
    switch (bucket.state()) {
      case UNAVAILABLE -> {
        state =
            "Requests to the bucket have failed for %s"
                .formatted(Phrases.duration(bucket.forMs() / 1_000));
        remedy =
            "Repair the store, or correct the tidemark.remote.* configs or the credentials. No record is lost: uploads and reads of history continue by themselves.";
      }
      case NOT_CONFIGURED -> {
        state = "The broker cannot reach the history of tiered topics";
        remedy =
            "Name the bucket that has the history, with 'tidemark config set --cluster %s=s3://BUCKET/PREFIX'."
                .formatted(RemoteKeys.URL);
      }
      case UNCLAIMED -> {
        state = "This cluster only reads from the bucket";
        remedy =
            "If this cluster replaces the original, as after a restore or a lost quorum, claim the bucket. In a rehearsal, leave it.";
        command = "tidemark remote claim";
      }
      default -> {
        return;
      }
    }
    found.add(
        Observation.of(
                severity(disk),
                "remote-" + bucket.state().word(),
                "broker " + broker,
                "%s. %s%s".formatted(state, sentence(bucket.detail()), timeLeft(disk)),
                remedy,
                command)
            .proving(new Fault.Bucket())
            .grouped());
  }

  private static void checkPartition(
      ReplicaStatus replica,
      RemoteStatus remote,
      @Nullable DiskUsage disk,
      List<Observation> found) {
    String subject = replica.topicPartition().toString();
    String problem = remote.problem();
    if (problem != null && remote.hasUnreadableObject()) {
      found.add(
          Observation.of(
                  Severity.CRITICAL,
                  "remote-object-damaged",
                  subject,
                  sentence(problem) + " Reads there fail.",
                  "Restore the object from the bucket's versions or its copy. Or give up all records up to its end: %s"
                      .formatted(
                          SuggestedCommand.of(
                              "topic delete-records",
                              replica.topic(),
                              "--partition %d --before %d"
                                  .formatted(replica.partition(), remote.unreadableEndOffset()))),
                  STATUS)
              .in(replica.topic())
              .grouped());
    } else if (problem != null || remote.overdueMs() >= ReplicaStatus.UPLOAD_OVERDUE_MS) {
      found.add(
          Observation.of(
                  severity(disk),
                  "remote-upload-overdue",
                  subject,
                  "%s are not in the bucket%s. %s%s"
                      .formatted(
                          Phrases.megabytes((double) remote.lagBytes()),
                          remote.overdueMs() > 0
                              ? ", and have been due for "
                                  + Phrases.duration(remote.overdueMs() / 1_000)
                              : "",
                          problem == null
                              ? "The store is slower than the producers, or marks cannot be committed."
                              : sentence(problem),
                          timeLeft(disk)),
                  "Remove that cause, or add disk space. The records stay on the disks until they are uploaded.",
                  STATUS)
              .in(replica.topic())
              .causedBy(new Fault.Bucket(), new Fault.NoController())
              .grouped());
    }
  }

  /** Null if the broker reports no volume. */
  private static @Nullable DiskUsage firstToFill(BrokerReport report) {
    return report.logDirs().stream()
        .filter(dir -> dir.totalBytes() > 0)
        .map(dir -> DiskUsage.of(dir, report.snapshot()))
        .min(
            Comparator.comparingLong(DiskUsage::secondsLeft)
                .thenComparingLong(one -> one.dir().usableBytes()))
        .orElse(null);
  }

  private static Severity severity(@Nullable DiskUsage disk) {
    return disk != null && disk.secondsLeft() < CRITICAL_SECONDS
        ? Severity.CRITICAL
        : Severity.WARNING;
  }

  private static String timeLeft(@Nullable DiskUsage disk) {
    if (disk == null) {
      return "";
    }
    String free = Phrases.megabytes((double) disk.dir().usableBytes());
    return disk.secondsLeft() == Long.MAX_VALUE
        ? " %s has %s free, and is not filling now.".formatted(disk.dir().logDir(), free)
        : " %s has %s free, and is full in %s at the present rate."
            .formatted(disk.dir().logDir(), free, Phrases.duration(disk.secondsLeft()));
  }

  /** The store's failures are clauses. */
  private static String sentence(String text) {
    return text.replaceFirst("^cannot ", "Cannot ").replaceFirst("(?<=[^.])$", ".");
  }
}

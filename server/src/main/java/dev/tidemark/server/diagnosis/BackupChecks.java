package dev.tidemark.server.diagnosis;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.LastBackup;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.Survey;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Reports that the backups of a cluster have stopped. */
final class BackupChecks {
  private BackupChecks() {}

  /** A broker without a lease may have stale metadata, so it counts only if none has one. */
  static Optional<LastBackup> lastBackup(Survey survey) {
    List<BrokerReport> all =
        survey.reports().values().stream().filter(one -> one.snapshot() != null).toList();
    List<BrokerReport> serving =
        all.stream().filter(one -> survey.isServing(one.node().id())).toList();
    return (serving.isEmpty() ? all : serving)
        .stream()
            .map(one -> LastBackup.of(one.configs(), requireNonNull(one.snapshot()).timestampMs()))
            .flatMap(Optional::stream)
            .min(Comparator.comparingLong(LastBackup::ageMs));
  }

  /** As the alert TidemarkBackupOverdue. A time far in the future would hide a stop for as long. */
  static void run(LastBackup last, List<Observation> found) {
    if (Math.abs(last.ageMs()) <= last.maxAgeMs()) {
      return;
    }
    String age = Phrases.duration(Math.abs(last.ageMs()) / 1000);
    boolean isAhead = last.ageMs() < 0;
    found.add(
        Observation.of(
            Severity.WARNING,
            "backup-overdue",
            "cluster",
            isAhead
                ? "The last complete backup is dated %s ahead, so its age is unknown."
                    .formatted(age)
                : "The last complete backup is %s old, and the limit is %s."
                    .formatted(age, Phrases.duration(last.maxAgeMs() / 1000)),
            (isAhead
                    ? "Synchronize the clocks of the brokers and of the backup's machine, and run the backup again."
                    : "Read the output of the job that runs the backup. If its schedule has changed, give it another --max-age.")
                + " If backups were given up, run 'tidemark config unset --cluster %s'."
                    .formatted(BackupKeys.TIMESTAMP),
            "tidemark config describe --cluster"));
  }
}

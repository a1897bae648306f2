package dev.tidemark.server.diagnosis;

import dev.tidemark.logdir.StraysField;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.BrokerReport;
import java.util.List;

/** Lists stray directories, which take space and may hold the topics of lost metadata. */
final class StrayChecks {
  private StrayChecks() {}

  static void run(BrokerReport report, List<Observation> found) {
    int id = report.node().id();
    for (var dir : report.logDirs()) {
      StraysField strays = StraysField.in(dir);
      for (String name : strays.names()) {
        found.add(
            stray(id, "%s/%s belongs to none of its replicas.".formatted(dir.logDir(), name))
                .naming(StraysField.topicOf(name), dir.logDir() + " has a stray directory."));
      }
      if (strays.count() > strays.names().size()) {
        found.add(
            stray(
                id, "%s has %d stray directories in all.".formatted(dir.logDir(), strays.count())));
      }
    }
  }

  private static Observation stray(int brokerId, String problem) {
    return Observation.of(
            Severity.WARNING,
            "stray-directory",
            "broker " + brokerId,
            problem,
            "The broker deletes a moved replica once its partition is in sync and has all of its records. One that stays may hold the only copy of some; the broker's log says why. Delete the directory if its topic was deleted, or if you can do without them.",
            "tidemark topic list")
        .groupedBy(brokerId);
  }
}

package dev.tidemark.server.diagnosis;

import dev.tidemark.healing.HealingStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding;
import java.util.List;

/** Reports what healing cannot do by itself. */
final class HealingChecks {
  private HealingChecks() {}

  static void run(ReplicationSnapshot snapshot, List<Observation> found) {
    HealingStatus status = snapshot.healing();
    if (status != null && !status.obstacles().isEmpty()) {
      // The obstacles name topics, which the console may show only to some of its readers.
      found.add(
          Observation.of(
              Finding.Severity.WARNING,
              "healing-blocked",
              "cluster",
              status.state().equals(HealingStatus.OFF)
                  ? "Some topics cannot gain their replicas."
                  : "Healing cannot repair everything by itself.",
              "See what is missing.",
              "tidemark healing"));
    }
  }
}

package dev.tidemark.server.diagnosis;

import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.survey.Survey;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Finds mirrors that have stopped or lag, and links whose topics or offsets do not follow. */
final class LinkChecks {
  private LinkChecks() {}

  static void run(Survey survey, List<Observation> found) {
    for (ReplicationSnapshot snapshot : survey.snapshots()) {
      for (ReplicaStatus replica : snapshot.replicas()) {
        MirrorStatus mirror = replica.mirror();
        Finding finding =
            mirror == null ? null : check(survey, snapshot.brokerId(), replica, mirror);
        if (finding != null) {
          found.add(Observation.of(finding).in(replica.topic()).grouped());
        }
      }
      for (SyncStatus sync : snapshot.links()) {
        if (!sync.problems().isEmpty()) {
          // The problems name topics and groups, which the reader may not be allowed to see.
          found.add(
              Observation.of(
                  Severity.WARNING,
                  "link-sync",
                  "link " + sync.link(),
                  "Some of the source's topics, configs or group offsets are not being copied, or it has a hanging transaction.",
                  "See the causes.",
                  describe(sync.link())));
        }
      }
    }
  }

  private static @Nullable Finding check(
      Survey survey, int broker, ReplicaStatus replica, MirrorStatus mirror) {
    String subject = replica.topicPartition().toString();
    MirrorProblem problem = mirror.problem();
    boolean isLagging = mirror.behindMs() >= MirrorStatus.LAGGING_MS;
    if (problem != null && (isLagging || mirror.lagMs() < 0 || !isBrief(problem))) {
      return new Finding(
          Severity.CRITICAL,
          problem.kind() == MirrorProblem.Kind.UNCONFIGURED ? "link-file-missing" : "link-stopped",
          subject,
          "Broker %d copies nothing from the source of %s (%s)."
              .formatted(broker, mirror.link(), problem.kind().word()),
          problem.message(),
          describe(mirror.link()));
    }
    if (!isLagging) {
      return null;
    }
    Map<String, String> configs = survey.topicConfigs().getOrDefault(replica.topic(), Map.of());
    boolean mayMissTombstones =
        configs
                .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                .contains(TopicConfig.CLEANUP_POLICY_COMPACT)
            && mirror.behindMs()
                >= Long.parseLong(
                        configs.getOrDefault(TopicConfig.DELETE_RETENTION_MS_CONFIG, "0").strip())
                    / 2;
    return new Finding(
        mayMissTombstones ? Severity.CRITICAL : Severity.WARNING,
        "link-lag",
        subject,
        (mirror.lagMs() < 0
                ? "For %d s, the mirror has not caught up with the source of %s.%s"
                : "The mirror is %d s behind the source of %s.%s")
            .formatted(
                mirror.behindMs() / 1000,
                mirror.link(),
                mayMissTombstones
                    ? " Beyond delete.retention.ms, it may miss tombstones and transaction markers."
                    : ""),
        "Check the link's rate, the source's quotas and the network between the clusters.",
        describe(mirror.link()));
  }

  /** An election or a restart at the source causes these. */
  private static boolean isBrief(MirrorProblem problem) {
    return problem.kind() == MirrorProblem.Kind.SOURCE_UNAVAILABLE
        || problem.kind() == MirrorProblem.Kind.UNREACHABLE;
  }

  private static String describe(String link) {
    return "tidemark link describe " + link;
  }
}

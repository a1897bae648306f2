package dev.tidemark.cli.health;

import dev.tidemark.metadata.SchemasTopic;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.diagnosis.Diagnosis;
import dev.tidemark.server.registry.TopicAudit;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * The findings of {@code doctor} about the built-in schema registry. Only the command reads its
 * topic.
 */
final class SchemaChecks {
  private static final String TOPIC = SchemasTopic.NAME;
  private static final String POLICY = TopicConfig.CLEANUP_POLICY_CONFIG;

  private SchemaChecks() {}

  static Diagnosis addTo(Diagnosis diagnosis, ClusterCalls calls) {
    Map<String, String> configs;
    try {
      configs =
          calls
              .configs(
                  calls.preferred(),
                  ConfigResource.Type.TOPIC,
                  List.of(TOPIC),
                  List.of(SchemasTopic.MANAGED, POLICY))
              .getOrDefault(TOPIC, Map.of());
    } catch (IOException | AuthorizationException e) {
      return diagnosis; // the other checks report a broker that fails, and hidden topics
    }
    if (!SchemasTopic.isManaged(configs)) {
      return diagnosis;
    }
    Diagnosis all = diagnosis;
    if (configs.getOrDefault(POLICY, "").contains(TopicConfig.CLEANUP_POLICY_DELETE)) {
      all =
          all.withFirst(
              new Finding(
                  Severity.CRITICAL,
                  "schemas-expire",
                  TOPIC,
                  "Retention deletes the schemas, without which no record that uses them can be read.",
                  "Let the topic only compact.",
                  "tidemark config set --topic " + TOPIC + " cleanup.policy=compact"));
    }
    try {
      List<String> problems = new TopicAudit(calls).ofRecords();
      return problems.isEmpty()
          ? all
          : all.with(
              new Finding(
                  Severity.WARNING,
                  "schemas-not-served",
                  TOPIC,
                  String.join(" ", problems),
                  "Another registry wrote these records. Register the schemas that applications still use again.",
                  "tidemark schema list"));
    } catch (IOException | AuthorizationException e) {
      return all.withUnknown("The schemas: " + ClusterCalls.reason(e).replaceFirst("\\.?$", "."));
    }
  }
}

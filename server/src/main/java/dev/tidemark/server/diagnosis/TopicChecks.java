package dev.tidemark.server.diagnosis;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.server.contract.Contract;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.survey.Survey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;

/** Finds shrunken ISRs, unfinished restores and weak contracts in the metadata. */
final class TopicChecks {
  private static final Set<String> FEW_REPLICAS = Set.of("single-replica", "no-spare-replica");

  private TopicChecks() {}

  static void checkIsrs(Survey survey, List<Observation> found) {
    Map<Integer, List<TopicPartition>> missing = new TreeMap<>();
    survey
        .partitions()
        .forEach((key, one) ->
            outOfSync(one)
                .forEach(id -> missing.computeIfAbsent(id, any -> new ArrayList<>()).add(key)));
    Set<Fault> proven =
        found.stream().flatMap(one -> one.proves().stream()).collect(Collectors.toSet());
    missing.forEach((id, partitions) -> {
      partitions.sort(Comparator.comparing(one -> Topic.isInternal(one.topic())));
      Observation behind =
          Observation.of(
                  Severity.WARNING,
                  "under-replicated",
                  "broker " + id,
                  "It is not in the ISR of " + Phrases.firstAndCount(partitions) + ".",
                  survey.isServing(id) ? "Let it catch up." : "Start it, and let it catch up.",
                  survey.tidemark() ? "tidemark catch-up --broker " + id : "tidemark broker list")
              .naming(
                  partitions.get(0).topic(),
                  "It is not in the ISR of %d of its partitions.".formatted(partitions.size()))
              .proving(new Fault.OutOfSync(id))
              .causedBy(new Fault.NoController(), new Fault.Broker(id));
      boolean allDiffer =
          partitions.stream().allMatch(one -> proven.contains(new Fault.Replica(one, id)));
      found.add(allDiffer ? behind.causedBy(new Fault.Replica(partitions.get(0), id)) : behind);
    });
  }

  /** This is only a warning, since the cluster does not know whether the command still runs. */
  static void checkRestores(Survey survey, List<Observation> found) {
    survey.topicConfigs().entrySet().stream()
        .filter(one -> !one.getValue().getOrDefault(RestoreField.CONFIG, "").isEmpty())
        .map(Map.Entry::getKey)
        .sorted()
        .forEach(topic -> found.add(unfinishedRestore(topic)));
  }

  private static Observation unfinishedRestore(String topic) {
    return Observation.of(
            Severity.WARNING,
            "restore-unfinished",
            topic,
            "Its restore has not ended, so it rejects producers and is left out of backups.",
            "If the restore no longer runs, repeat its command to continue, or give it up with '%s'."
                .formatted(SuggestedCommand.of("topic delete", topic, "")),
            SuggestedCommand.of("topic describe", topic, ""))
        .in(topic, AclOperation.DESCRIBE_CONFIGS)
        .grouped();
  }

  static void checkContracts(Survey survey, List<Observation> found) {
    Map<String, List<Fault>> offline = new HashMap<>();
    Map<String, List<Fault>> underMinIsr = new HashMap<>();
    survey
        .partitions()
        .forEach((key, one) -> {
          if (one.leader() < 0) {
            // Without a leader, no replica can catch up.
            offline.computeIfAbsent(
                key.topic(),
                any ->
                    Fault.ofReplicas(key, one.replicas()).stream()
                        .filter(fault -> !(fault instanceof Fault.OutOfSync))
                        .toList());
          } else if (survey.rules(key.topic()).copiesNow(one) == 0) {
            underMinIsr.computeIfAbsent(key.topic(), any -> Fault.ofReplicas(key, outOfSync(one)));
          }
        });
    Map<String, Map<String, List<Fault>>> suspects =
        Map.of("offline", offline, "under-min-isr", underMinIsr);
    for (Contract contract : survey.contracts()) {
      for (Finding warning : contract.warnings()) {
        List<Fault> faults =
            suspects
                .getOrDefault(warning.check(), Map.of())
                .getOrDefault(
                    contract.topic(),
                    FEW_REPLICAS.contains(warning.check())
                        ? List.of(new Fault.FewReplicas(contract.topic()))
                        : List.of());
        // Apart from its availability, a topic is judged by its configs.
        AclOperation needed =
            suspects.containsKey(warning.check())
                ? AclOperation.DESCRIBE
                : AclOperation.DESCRIBE_CONFIGS;
        found.add(Observation.of(warning).in(contract.topic(), needed).causedBy(faults).grouped());
      }
    }
  }

  private static List<Integer> outOfSync(PartitionFacts partition) {
    return partition.replicas().stream()
        .filter(id -> !partition.isr().contains(id) && !partition.adding().contains(id))
        .toList();
  }
}

package dev.tidemark.server.diagnosis;

import dev.tidemark.metadata.LastBackup;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.Tolerance;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** The result of all checks before it is summarized, so that each user can get what ACLs allow. */
record Examination(
    int brokers,
    int partitions,
    List<CauseGroup> groups,
    List<String> unknown,
    @Nullable Tolerance tolerance,
    @Nullable LastBackup lastBackup) {
  Diagnosis diagnosis() {
    return new Diagnosis(
        brokers,
        partitions,
        groups.stream().map(CauseGroup::summary).toList(),
        groups.stream().flatMap(CauseGroup::findings).toList(),
        unknown,
        tolerance,
        lastBackup);
  }

  Examination withoutInfo() {
    return with(groups.stream().filter(one -> one.severity() != Severity.INFO).toList());
  }

  /**
   * Keeps every finding, but without the names and details that a user may not read.
   *
   * @param allowed returns those of the topics on which the user may perform the operation
   */
  Examination seenBy(BiFunction<AclOperation, Collection<String>, Set<String>> allowed) {
    Map<AclOperation, Set<String>> topics = new EnumMap<>(AclOperation.class);
    groups.stream()
        .flatMap(CauseGroup::observations)
        .map(Observation::restriction)
        .filter(Objects::nonNull)
        .collect(
            Collectors.groupingBy(
                Observation.Restriction::operation,
                Collectors.mapping(Observation.Restriction::topic, Collectors.toSet())))
        .forEach((operation, named) -> topics.put(operation, allowed.apply(operation, named)));
    return with(
        groups.stream()
            .map(group ->
                group.seenWith(
                    one -> topics.getOrDefault(one.operation(), Set.of()).contains(one.topic())))
            .toList());
  }

  private Examination with(List<CauseGroup> others) {
    return new Examination(brokers, partitions, others, unknown, tolerance, lastBackup);
  }
}

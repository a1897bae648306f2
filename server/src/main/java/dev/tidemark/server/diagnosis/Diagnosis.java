package dev.tidemark.server.diagnosis;

import dev.tidemark.metadata.LastBackup;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.Tolerance;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of all checks. The component names are JSON fields of {@code doctor}.
 *
 * @param causes the worst first
 * @param findings every finding by itself: each cause, followed by its consequences
 * @param unknown what could not be checked, and why
 * @param tolerance null without an active controller, or if ACLs hide topics
 * @param lastBackup null if the cluster has recorded none
 */
public record Diagnosis(
    int brokers,
    int partitions,
    List<Cause> causes,
    List<Finding> findings,
    List<String> unknown,
    @Nullable Tolerance tolerance,
    @Nullable LastBackup lastBackup) {
  public Diagnosis withoutInfo() {
    return new Diagnosis(
        brokers,
        partitions,
        causes.stream().filter(one -> one.severity() != Severity.INFO).toList(),
        findings.stream().filter(one -> one.severity() != Severity.INFO).toList(),
        unknown,
        tolerance,
        lastBackup);
  }

  /** Returns this diagnosis with a finding that outranks all others. */
  public Diagnosis withFirst(Finding first) {
    return with(first, 0, 0);
  }

  /** Returns this diagnosis with a finding after those that are at least as severe. */
  public Diagnosis with(Finding added) {
    return with(
        added,
        (int)
            causes.stream()
                .takeWhile(one -> one.severity().compareTo(added.severity()) <= 0)
                .count(),
        findings.size());
  }

  private Diagnosis with(Finding added, int causeIndex, int findingIndex) {
    List<Cause> moreCauses = new ArrayList<>(causes);
    moreCauses.add(
        causeIndex,
        new Cause(
            added.check(),
            added.severity(),
            added.subject(),
            added.problem(),
            added.remedy(),
            added.command(),
            List.of()));
    List<Finding> moreFindings = new ArrayList<>(findings);
    moreFindings.add(findingIndex, added);
    return new Diagnosis(
        brokers, partitions, moreCauses, moreFindings, unknown, tolerance, lastBackup);
  }

  public Diagnosis withUnknown(String gap) {
    return new Diagnosis(
        brokers,
        partitions,
        causes,
        findings,
        Stream.concat(unknown.stream(), Stream.of(gap)).toList(),
        tolerance,
        lastBackup);
  }

  /** Returns this diagnosis with options appended to its commands. */
  public Diagnosis withOptions(String options) {
    return new Diagnosis(
        brokers,
        partitions,
        causes.stream().map(one -> one.withOptions(options)).toList(),
        findings.stream().map(one -> one.withOptions(options)).toList(),
        unknown,
        tolerance,
        lastBackup);
  }
}

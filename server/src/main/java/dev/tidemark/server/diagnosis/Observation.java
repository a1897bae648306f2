package dev.tidemark.server.diagnosis;

import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * A finding with its place among causes and consequences.
 *
 * @param topic empty for a finding about a node or the cluster
 * @param proves the faults that the finding shows to exist
 * @param suspects the faults that would explain it, in order of preference
 * @param restriction null if the finding names no topic
 */
record Observation(
    Finding finding,
    String topic,
    List<Fault> proves,
    List<Fault> suspects,
    @Nullable Restriction restriction) {
  private static final String HIDDEN_SUBJECT = "hidden topic";

  /**
   * The permission on a topic that a user needs to read a finding.
   *
   * @param otherwise what a user without it reads
   */
  record Restriction(AclOperation operation, String topic, Finding otherwise) {}

  static Observation of(
      Severity severity,
      String check,
      String subject,
      String problem,
      String remedy,
      String command) {
    return of(new Finding(severity, check, subject, problem, remedy, command));
  }

  static Observation of(Finding finding) {
    return new Observation(finding, "", List.of(), List.of(), null);
  }

  Observation in(String name) {
    return in(name, AclOperation.DESCRIBE);
  }

  /** Places the finding in a topic, on which its reader needs {@code operation}. */
  Observation in(String name, AclOperation operation) {
    // The check and severity stay, so that no user takes a failing cluster for a healthy one.
    Finding hidden =
        new Finding(
            finding.severity(),
            finding.check(),
            HIDDEN_SUBJECT,
            "The details need " + operation + " permission on the topic.",
            "Have a user with Describe and DescribeConfigs on all topics look at it.",
            "tidemark doctor");
    return new Observation(
        finding, name, proves, suspects, new Restriction(operation, name, hidden));
  }

  /** Marks a node's finding that names a topic, and gives its problem without that name. */
  Observation naming(String name, String namelessProblem) {
    Finding nameless =
        new Finding(
            finding.severity(),
            finding.check(),
            finding.subject(),
            namelessProblem,
            finding.remedy(),
            finding.command());
    return new Observation(
        finding, topic, proves, suspects, new Restriction(AclOperation.DESCRIBE, name, nameless));
  }

  /** Returns what a user reads who passes only the {@code permitted} restrictions. */
  Observation seenWith(Predicate<Restriction> permitted) {
    return restriction == null || permitted.test(restriction)
        ? this
        : new Observation(restriction.otherwise(), topic, proves, suspects, null);
  }

  Observation proving(Fault fault) {
    return new Observation(
        finding,
        topic,
        Stream.concat(proves.stream(), Stream.of(fault)).toList(),
        suspects,
        restriction);
  }

  Observation causedBy(Fault... faults) {
    return causedBy(List.of(faults));
  }

  Observation causedBy(List<Fault> faults) {
    return new Observation(
        finding,
        topic,
        proves,
        Stream.concat(suspects.stream(), faults.stream()).toList(),
        restriction);
  }

  /** Without another cause, this goes under the worst finding of the same check and broker. */
  Observation groupedBy(int broker) {
    Fault repeated = new Fault.Repeated(finding.check(), broker);
    return proving(repeated).causedBy(repeated);
  }

  Observation grouped() {
    return groupedBy(-1);
  }

  boolean isHidden() {
    return finding.subject().equals(HIDDEN_SUBJECT);
  }

  boolean isInternal() {
    return Topic.isInternal(topic);
  }
}

package dev.tidemark.server.diagnosis;

import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/**
 * A finding with its place among causes and consequences.
 *
 * @param topic empty for a finding about a node or the cluster
 * @param proves the faults that the finding shows to exist
 * @param suspects the faults that would explain it, in order of preference
 */
record Observation(Finding finding, String topic, List<Fault> proves, List<Fault> suspects) {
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
    return new Observation(finding, "", List.of(), List.of());
  }

  Observation in(String name) {
    return new Observation(finding, name, proves, suspects);
  }

  Observation proving(Fault fault) {
    return new Observation(
        finding, topic, Stream.concat(proves.stream(), Stream.of(fault)).toList(), suspects);
  }

  Observation causedBy(Fault... faults) {
    return causedBy(List.of(faults));
  }

  Observation causedBy(List<Fault> faults) {
    return new Observation(
        finding, topic, proves, Stream.concat(suspects.stream(), faults.stream()).toList());
  }

  /** Without another cause, this goes under the worst finding of the same check and broker. */
  Observation groupedBy(int broker) {
    Fault repeated = new Fault.Repeated(finding.check(), broker);
    return proving(repeated).causedBy(repeated);
  }

  Observation grouped() {
    return groupedBy(-1);
  }

  boolean isInternal() {
    return Topic.isInternal(topic);
  }
}

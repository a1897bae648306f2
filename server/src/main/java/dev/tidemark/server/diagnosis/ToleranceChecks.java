package dev.tidemark.server.diagnosis;

import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.MoreReplicas;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.contract.Redundancy;
import dev.tidemark.server.contract.Tolerance;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.Survey;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds what makes a cluster weaker than its users' topics. It judges assignments, so a node that
 * is down adds no finding here.
 */
final class ToleranceChecks {
  /** What five voters tolerate. More voters only slow the quorum down. */
  private static final int MAX_EXPECTED_LOSSES = 2;

  private static final String ADD_VOTER = "tidemark quorum add-voter --config FILE";

  private ToleranceChecks() {}

  static void run(Survey survey, List<Observation> found) {
    int expected = 0;
    Map<String, PartitionFacts> internal = new TreeMap<>();
    for (var entry : survey.partitions().entrySet()) {
      String topic = entry.getKey().topic();
      Redundancy replicas = Redundancy.ofPartition(entry.getValue(), survey.rules(topic));
      if (Topic.isInternal(topic)) {
        internal.merge(
            topic,
            entry.getValue(),
            BinaryOperator.minBy(Comparator.comparingInt(PartitionFacts::replicationFactor)));
      } else {
        // A low min ISR is no reason to expect more of the rest than of a majority of the replicas.
        expected =
            Math.max(expected, Math.min(replicas.spareNodes(), (replicas.nodes().size() - 1) / 2));
      }
    }
    expected = Math.min(expected, MAX_EXPECTED_LOSSES);
    ControllerReport controller = survey.controller();
    if (controller != null) {
      Redundancy quorum = Redundancy.ofQuorum(controller.voters());
      checkVoters(survey, quorum, expected, found);
      checkVoterRacks(survey.racks(), quorum, found);
    }
    checkInternalTopics(survey, internal, expected, found);
    checkShares(survey, found);
  }

  private static void checkVoters(
      Survey survey, Redundancy quorum, int expected, List<Observation> found) {
    if (quorum.spareNodes() >= expected) {
      return;
    }
    boolean isOneMachine =
        survey.reports().values().stream().anyMatch(BrokerReport::isOnSingleMachine);
    found.add(
        Observation.of(
            isOneMachine ? Severity.INFO : Severity.WARNING,
            "weak-quorum",
            "cluster",
            "The quorum has %s and can lose %s, although topics can lose %d."
                .formatted(
                    Tolerance.counted(quorum.nodes().size(), "voter"),
                    Tolerance.counted(quorum.spareNodes(), "node"),
                    expected),
            "Add %s. New nodes that join with the controller role get votes by themselves. Or restart a broker with process.roles=broker,controller and a controller listener, then run this on its machine."
                .formatted(Tolerance.counted(2 * expected + 1 - quorum.nodes().size(), "voter")),
            ADD_VOTER));
  }

  private static void checkVoterRacks(
      Map<Integer, String> racks, Redundancy quorum, List<Observation> found) {
    if (Redundancy.rackCount(racks) < 2
        || quorum.spareNodes() == 0
        || quorum.spareRacks(racks) > 0) {
      return;
    }
    List<Integer> together = quorum.byRack(racks).get(0);
    found.add(
        Observation.of(
            Severity.WARNING,
            "quorum-rack-loss",
            "cluster",
            "The voters %s share rack %s, so the quorum stops with it."
                .formatted(together, racks.get(together.get(0))),
            "Spread the voters over at least three racks. Add one on a controller's machine in the rack with the fewest, then run 'tidemark quorum remove-voter %d'."
                .formatted(Collections.max(together)),
            ADD_VOTER));
  }

  private static void checkInternalTopics(
      Survey survey, Map<String, PartitionFacts> internal, int expected, List<Observation> found) {
    int factor = 2 * expected + 1;
    internal.forEach((topic, smallest) -> {
      Redundancy replicas = Redundancy.ofPartition(smallest, survey.rules(topic));
      if (replicas.spareNodes() < expected && replicas.nodes().size() < factor) {
        MoreReplicas more =
            MoreReplicas.of(topic, survey.rules(topic), smallest, factor, survey.brokers().size());
        found.add(
            Observation.of(
                    Severity.WARNING,
                    "weak-internal-topic",
                    topic,
                    "It can lose %s, although other topics can lose %d. Its groups or transactions stop first."
                        .formatted(Tolerance.counted(replicas.spareNodes(), "node"), expected),
                    more.remedy(),
                    more.command())
                .in(topic, AclOperation.DESCRIBE_CONFIGS)
                .proving(new Fault.FewReplicas(topic)));
      }
    });
  }

  /** Internal topics do not count, since they may have grown onto a new broker by themselves. */
  private static void checkShares(Survey survey, List<Observation> found) {
    List<Integer> replicas =
        survey.partitions().entrySet().stream()
            .filter(one -> !Topic.isInternal(one.getKey().topic()))
            .flatMap(one -> one.getValue().replicas().stream())
            .toList();
    if (survey.hidesTopics() || replicas.size() < survey.brokers().size()) {
      return;
    }
    Set<Integer> used = new HashSet<>(replicas);
    survey
        .reports()
        .forEach((id, report) -> {
          if (!used.contains(id) && !report.isCordoned()) {
            found.add(
                Observation.of(
                        Severity.WARNING,
                        "empty-broker",
                        "broker " + id,
                        "It has none of the %d replicas of the users' topics."
                            .formatted(replicas.size()),
                        "Give it its share.",
                        "tidemark balance --wait")
                    .grouped());
          }
        });
  }
}

package dev.tidemark.server.diagnosis;

import static java.util.Objects.requireNonNull;

import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding.Severity;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.ControllerReport;
import dev.tidemark.server.survey.Survey;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/** Finds nodes that are unavailable or at risk. */
final class NodeChecks {

  private NodeChecks() {}

  /** Adds to {@code risks} what has done no harm yet, and so ranks lower. */
  static void run(Survey survey, List<Observation> found, List<Observation> risks) {
    ControllerReport controller = survey.controller();
    if (controller == null) {
      found.add(noController(survey));
    } else {
      controller
          .laggingVoters()
          .forEach(
              id -> found.add(laggingVoter(survey, controller, id).causedBy(new Fault.Broker(id))));
    }
    for (Node node : survey.brokers()) {
      String subject = "broker " + node.id();
      BrokerReport report = survey.reports().get(node.id());
      if (node.isFenced()) {
        found.add(
            Observation.of(
                    Severity.WARNING,
                    "broker-fenced",
                    subject,
                    "It is down, frozen or cut off from the controllers.",
                    "Start it, or restart it if it hangs." + ifGone(survey, node.id()),
                    "tidemark broker list")
                .proving(new Fault.Broker(node.id()))
                .causedBy(new Fault.NoController()));
      } else if (report == null) {
        found.add(unresponsive(survey, node));
      } else {
        StrayChecks.run(report, risks);
        checkFailures(report, subject, found);
        checkLease(survey, report, subject, found, risks);
        DiskChecks.run(survey, report, found, risks);
        RemovalChecks.run(report, risks);
        checkClock(report, subject, risks);
      }
    }
  }

  private static Observation laggingVoter(Survey survey, ControllerReport controller, int id) {
    return controller.replacedVoters().contains(id)
        ? Observation.of(
            Severity.WARNING,
            "voter-disk-replaced",
            "controller " + id,
            "It runs on a new disk, and its vote still belongs to the old one.",
            "Remove the old voter, then run 'tidemark quorum add-voter --config FILE' on its machine.",
            "tidemark quorum remove-voter " + id)
        : Observation.of(
            Severity.WARNING,
            "voter-lagging",
            "controller " + id,
            "It is not keeping up with the metadata log.",
            "Start or restart it." + ifGone(survey, id),
            "tidemark quorum");
  }

  /** Both commands deal with the node's vote as well as its replicas. */
  private static String ifGone(Survey survey, int id) {
    if (!survey.tidemark()) {
      return " If it is gone for good, start an empty node with its id.";
    }
    String peer =
        survey.reports().values().stream()
            .map(one -> Utils.formatAddress(one.node().host(), one.node().port()))
            .findFirst()
            .orElse("ADDRESS");
    return " If it is gone for good, start its replacement with 'tidemark server --config FILE --join %s --replace %d'%s."
        .formatted(
            peer,
            id,
            canDrain(survey, id)
                ? ", or run 'tidemark broker retire %d --wait'".formatted(id)
                : "");
  }

  /** Whether the unfenced brokers have the replicas and racks for every partition on this one. */
  private static boolean canDrain(Survey survey, int id) {
    long unfenced = survey.brokers().stream().filter(node -> !node.isFenced()).count();
    long liveRacks =
        survey.brokers().stream()
            .filter(node -> !node.isFenced())
            .map(node -> Objects.toString(node.rack(), ""))
            .distinct()
            .count();
    Map<Integer, String> racks = survey.racks();
    return survey.partitions().values().stream()
        .map(PartitionFacts::replicas)
        .filter(replicas -> replicas.contains(id))
        .noneMatch(replicas ->
            replicas.size() > unfenced
                || replicas.stream().map(racks::get).distinct().count() > liveRacks);
  }

  private static Observation noController(Survey survey) {
    List<Integer> absent =
        survey.brokers().stream()
            .map(Node::id)
            .filter(id -> !survey.reports().containsKey(id))
            .toList();
    String problem =
        serviceWithoutController(survey)
            + (absent.isEmpty()
                ? ""
                : " There is no response from " + Phrases.brokers(absent) + ".");
    String addresses =
        survey.reports().values().stream()
            .map(BrokerReport::controllerAddresses)
            .filter(one -> !one.isBlank())
            .findFirst()
            .map(one -> " Brokers look for them at " + one + ".")
            .orElse("");
    List<TopicPartition> stopped =
        survey.partitions().keySet().stream().filter(one -> !survey.isServed(one)).toList();
    boolean isPartial = !stopped.isEmpty() && stopped.size() < survey.partitions().size();
    Observation found =
        Observation.of(
                Severity.CRITICAL,
                "no-controller",
                "cluster",
                isPartial ? problem + " Stopped: " + Phrases.firstAndCount(stopped) + "." : problem,
                "Start or restart controllers until a majority runs, and check the network between them."
                    + addresses
                    + (survey.tidemark()
                        ? " If too many are gone for good, stop a survivor and run 'tidemark quorum recover --config FILE' there; see docs/troubleshoot/lost-quorum.md."
                        : ""),
                "tidemark broker list")
            .proving(new Fault.NoController());
    return isPartial ? found.naming(stopped.get(0).topic(), problem) : found;
  }

  private static String serviceWithoutController(Survey survey) {
    if (survey.reports().isEmpty()
        || survey.reports().keySet().stream().anyMatch(survey::isServing)) {
      return "No active controller responded, so no leader can be replaced.";
    }
    long served = survey.partitions().keySet().stream().filter(survey::isServed).count();
    return served == 0
        ? "No controller is active, so no partition serves reads or writes."
        : "No controller is active, so no leader, ISR, topic or ACL can change. Reads and writes continue on %d of %d partitions; stopping a broker can end that."
            .formatted(served, survey.partitions().size());
  }

  private static String serviceWithoutLease(Survey survey, BrokerReport report) {
    if (report.snapshot() == null || report.snapshot().unconfirmed() == null) {
      return "Its lease has expired, so it serves no clients.";
    }
    List<TopicPartition> led =
        survey.partitions().entrySet().stream()
            .filter(one -> one.getValue().leader() == report.node().id())
            .map(Map.Entry::getKey)
            .toList();
    return "Its lease has expired, so it serves as leader only where its followers confirm it: on %d of %d partitions."
        .formatted(led.stream().filter(survey::isServed).count(), led.size());
  }

  private static Observation unresponsive(Survey survey, Node node) {
    Throwable failure = requireNonNull(survey.unresponsive().get(node.id()));
    ControllerReport controller = survey.controller();
    // Only a broker that the controller still hears from can be running behind a wrong address.
    boolean mayRun = controller != null && !controller.laggingVoters().contains(node.id());
    return Observation.of(
            Severity.CRITICAL,
            "broker-unresponsive",
            "broker " + node.id(),
            "It is not fenced, but %s:%d does not respond: %s."
                .formatted(node.host(), node.port(), ClusterCalls.reason(failure)),
            "Start it, or restart it if it hangs."
                + (mayRun ? " If it runs, check advertised.listeners." : ""),
            survey.tidemark() && controller != null
                ? "tidemark failover --broker " + node.id()
                : "tidemark broker list")
        .proving(new Fault.Broker(node.id()))
        .causedBy(new Fault.NoController());
  }

  private static void checkFailures(BrokerReport report, String subject, List<Observation> found) {
    ReplicationSnapshot snapshot = report.snapshot();
    if (snapshot != null && !snapshot.failures().isEmpty()) {
      found.add(
          Observation.of(
                  Severity.CRITICAL,
                  "internal-error",
                  subject,
                  "It had an internal error (%s), and some of its work may have stopped."
                      .formatted(snapshot.failures().get(0)),
                  "Save its log output for a bug report. Then move its leaderships, and restart it.",
                  "tidemark failover --broker " + report.node().id())
              .proving(new Fault.Broker(report.node().id())));
    }
  }

  private static void checkLease(
      Survey survey,
      BrokerReport report,
      String subject,
      List<Observation> found,
      List<Observation> risks) {
    int id = report.node().id();
    if (!survey.isServing(id)) {
      found.add(
          Observation.of(
                  Severity.CRITICAL,
                  "lease-expired",
                  subject,
                  serviceWithoutLease(survey, report),
                  "Restore its connection to the controllers.",
                  "tidemark quorum")
              .proving(new Fault.Broker(id))
              .causedBy(new Fault.NoController()));
    }
    if (report.isLeaseOff()) {
      risks.add(
          Observation.of(
              Severity.WARNING,
              "lease-off",
              subject,
              "It can keep serving after its successor is elected.",
              "Remove tidemark.leader.lease=off from its config file. Then move its leaderships, and restart it.",
              "tidemark failover --broker " + id));
    }
  }

  private static void checkClock(BrokerReport report, String subject, List<Observation> risks) {
    long skewMs = report.snapshot() == null ? 0 : report.snapshot().clockSkewMs();
    if (skewMs != 0) {
      risks.add(
          Observation.of(
              Severity.WARNING,
              "clock-skew",
              subject,
              "Its clock is %s %s the other nodes'. It deletes and expires by the earlier of the two."
                  .formatted(
                      Phrases.duration(Math.abs(skewMs) / 1000),
                      skewMs > 0 ? "ahead of" : "behind"),
              "Synchronize the clocks of all nodes, for example with NTP. No restart is needed.",
              "tidemark doctor"));
    }
  }
}

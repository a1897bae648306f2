package dev.tidemark.cli.health;

import dev.tidemark.cli.survey.BrokerReport;
import dev.tidemark.cli.survey.ControllerReport;
import dev.tidemark.cli.survey.Survey;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.Errors;

/** Finds unavailable nodes, and failed or full disks. */
final class NodeChecks {
  private static final double DISK_WARNING_PERCENT = 85;
  private static final double DISK_CRITICAL_PERCENT = 95;

  private NodeChecks() {}

  static void run(Survey survey, List<Finding> found) {
    ControllerReport controller = survey.controller();
    if (controller == null) {
      found.add(
          new Finding(
              Severity.CRITICAL,
              "no-controller",
              "cluster",
              "No active controller responded.",
              "Start a majority of the controllers, and check the network between them.",
              "tidemark quorum"));
    } else {
      controller
          .laggingVoters()
          .forEach(
              id ->
                  found.add(
                      new Finding(
                          Severity.WARNING,
                          "voter-lagging",
                          "controller " + id,
                          "It is not keeping up with the metadata log.",
                          "Start or restart it.",
                          "tidemark quorum")));
    }
    for (Node node : survey.brokers()) {
      String subject = "broker " + node.id();
      BrokerReport report = survey.reports().get(node.id());
      if (node.isFenced()) {
        found.add(
            new Finding(
                Severity.WARNING,
                "broker-fenced",
                subject,
                "It is down, or cut off from the controllers.",
                "Start it. If it is gone for good, use 'broker drain'.",
                "tidemark broker list"));
      } else if (report == null) {
        found.add(
            new Finding(
                Severity.CRITICAL,
                "broker-unresponsive",
                subject,
                "It is not fenced, but %s:%d does not respond: %s."
                    .formatted(node.host(), node.port(), survey.unresponsive().get(node.id())),
                "Check advertised.listeners. If it hangs, restart it.",
                survey.tidemark()
                    ? "tidemark failover --broker " + node.id()
                    : "tidemark broker list"));
      } else {
        checkFailures(report, subject, found);
        checkLease(survey, report, subject, found);
        checkDisks(report, subject, found);
      }
    }
  }

  private static void checkFailures(BrokerReport report, String subject, List<Finding> found) {
    ReplicationSnapshot snapshot = report.snapshot();
    if (snapshot != null && !snapshot.failures().isEmpty()) {
      found.add(
          new Finding(
              Severity.CRITICAL,
              "internal-error",
              subject,
              "It had an internal error (%s), and some of its work may have stopped."
                  .formatted(snapshot.failures().get(0)),
              "Save its log output for a bug report. Then move its leaderships, and restart it.",
              "tidemark failover --broker " + report.node().id()));
    }
  }

  private static void checkLease(
      Survey survey, BrokerReport report, String subject, List<Finding> found) {
    int id = report.node().id();
    if (!survey.isServing(id)) {
      found.add(
          new Finding(
              Severity.CRITICAL,
              "lease-expired",
              subject,
              "Its lease has expired, so it serves no clients.",
              "Restore its connection to the controllers.",
              "tidemark quorum"));
    }
    if (report.isLeaseOff()) {
      found.add(
          new Finding(
              Severity.WARNING,
              "lease-off",
              subject,
              "It can keep serving after its successor is elected.",
              "Remove tidemark.leader.lease=off from its config file. Then move its leaderships, and restart it.",
              "tidemark failover --broker " + id));
    }
  }

  private static void checkDisks(BrokerReport report, String subject, List<Finding> found) {
    String command = "tidemark log-dirs --broker " + report.node().id();
    for (var dir : report.logDirs()) {
      double usedPercent =
          dir.totalBytes() <= 0 ? 0 : 100 - 100.0 * dir.usableBytes() / dir.totalBytes();
      if (dir.errorCode() != Errors.NONE.code()) {
        found.add(
            new Finding(
                Severity.CRITICAL,
                "log-dir-offline",
                subject,
                dir.logDir() + " is offline.",
                "Replace the disk and restart the broker.",
                command));
      } else if (usedPercent >= DISK_WARNING_PERCENT) {
        found.add(
            new Finding(
                usedPercent >= DISK_CRITICAL_PERCENT ? Severity.CRITICAL : Severity.WARNING,
                "disk-full",
                subject,
                "%s is %d %% full; %s are free."
                    .formatted(
                        dir.logDir(),
                        (int) usedPercent,
                        Units.megabytes((double) dir.usableBytes())),
                "Add space, or lower retention.bytes of the largest topics:",
                command));
      }
    }
  }
}

package dev.tidemark.cli.health;

import dev.tidemark.cli.survey.BrokerReport;
import dev.tidemark.cli.survey.HangingTransaction;
import dev.tidemark.cli.survey.HiddenTopics;
import dev.tidemark.cli.survey.Survey;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.Finding.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** Runs all checks on a survey. */
public final class Doctor {
  private Doctor() {}

  /** Returns the findings, the worst first. {@code lostTails} are keyed by their ids. */
  public static List<Finding> examine(
      Survey survey, Map<String, LostTailEntry> lostTails, List<HangingTransaction> hanging) {
    List<Finding> found = new ArrayList<>();
    NodeChecks.run(survey, found);
    if (survey.hidesTopics()) {
      found.add(
          new Finding(
              Severity.CRITICAL,
              "topics-hidden",
              "cluster",
              HiddenTopics.CAUSE + ", so their partitions may be offline or under-replicated.",
              "Grant this user Describe and DescribeConfigs on all topics; see its ACLs:",
              "tidemark acl list"));
    }
    checkIsrs(survey, found);
    survey.snapshots().forEach(snapshot -> ReplicationChecks.run(snapshot, found));
    lostTails.forEach((id, tail) -> found.add(lostTail(id, tail)));
    hanging.forEach(transaction -> found.add(hanging(transaction)));
    survey.contracts().forEach(contract -> found.addAll(contract.warnings()));
    return found.stream().distinct().sorted(Comparator.comparing(Finding::severity)).toList();
  }

  /** Returns what could not be checked, and why. */
  public static List<String> blindSpots(Survey survey) {
    String checks =
        "follower lag, apply rates, stalled high watermarks, commit latency or recent elections";
    if (!survey.tidemark()) {
      return List.of(
          "Apache Kafka's admin API does not report " + checks + "; use its JMX metrics.",
          "Apache Kafka keeps no lost tails.",
          "Hanging transactions on Apache Kafka; use kafka-transactions.sh find-hanging.");
    }
    List<String> gaps = new ArrayList<>();
    for (Node node : survey.brokers()) {
      BrokerReport report = survey.reports().get(node.id());
      if (report == null) {
        gaps.add("Broker " + node.id() + " did not report its disks, replicas or lost tails.");
      } else if (report.snapshot() == null) {
        gaps.add("Broker " + node.id() + " is too old to report " + checks + ".");
      }
    }
    return gaps;
  }

  private static void checkIsrs(Survey survey, List<Finding> found) {
    Map<Integer, List<TopicPartition>> missing = new TreeMap<>();
    survey
        .partitions()
        .forEach(
            (key, one) ->
                one.replicas().stream()
                    .filter(id -> !one.isr().contains(id) && !one.adding().contains(id))
                    .forEach(id -> missing.computeIfAbsent(id, any -> new ArrayList<>()).add(key)));
    missing.forEach(
        (id, partitions) ->
            found.add(
                new Finding(
                    Severity.WARNING,
                    "under-replicated",
                    "broker " + id,
                    "It is not in the ISR of "
                        + partitions.get(0)
                        + (partitions.size() > 1
                            ? " and " + (partitions.size() - 1) + " more."
                            : "."),
                    survey.isServing(id) ? "Let it catch up." : "Start it, and let it catch up.",
                    survey.tidemark()
                        ? "tidemark catch-up --broker " + id
                        : "tidemark broker list")));
  }

  private static Finding hanging(HangingTransaction transaction) {
    return new Finding(
        Severity.CRITICAL,
        "hanging-transaction",
        transaction.topicPartition().toString(),
        "No coordinator will end the transaction of producer %d, so read_committed stops at offset %d."
            .formatted(transaction.producerId(), transaction.startOffset()),
        "Abort it.",
        "tidemark transaction abort-hanging");
  }

  private static Finding lostTail(String id, LostTailEntry tail) {
    String subject = tail.topic() + "-" + tail.partition();
    String uncertain =
        "Records of broker %d from offset %d on may be lost."
            .formatted(tail.ofBroker(), tail.startOffset());
    return switch (tail.state()) {
      case EXACT ->
          new Finding(
              tail.committedRecords() > 0 ? Severity.CRITICAL : Severity.WARNING,
              "lost-tail",
              subject,
              "Broker %d truncated %d records, %d of them committed."
                  .formatted(tail.ofBroker(), tail.records(), tail.committedRecords()),
              "Resend what is needed, then use 'lost-tail drop'.",
              "tidemark lost-tail show " + id);
      case UNCONFIRMED ->
          new Finding(
              Severity.WARNING,
              "lost-tail",
              subject,
              uncertain,
              "Start that broker to find out.",
              "tidemark lost-tail list --topic=" + tail.topic());
      case GONE ->
          new Finding(
              Severity.WARNING,
              "lost-tail",
              subject,
              uncertain,
              "Its log is gone. Check the producers, then drop the entry.",
              "tidemark lost-tail drop " + id);
    };
  }
}

package dev.tidemark.cli.remote;

import dev.tidemark.cli.common.TextTable;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.monitor.RemoteUsage;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.BrokerReport;
import dev.tidemark.server.survey.Survey;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.RemoteStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * What the brokers report about tiered storage. The component names are JSON fields.
 *
 * @param url empty if no broker names a bucket
 * @param problems what holds up uploads or reads, by partition
 * @param losses the history that the last claim found missing, by partition
 * @param unknown what has no report
 */
record RemoteReport(
    String url,
    List<Broker> brokers,
    Map<String, RemoteUsage> topics,
    Map<String, String> problems,
    Map<String, String> losses,
    List<String> unknown) {
  /** {@code state} has lasted for {@code forMs}, and {@code detail} is its cause. */
  record Broker(int id, String state, long forMs, String detail) {}

  static RemoteReport of(Survey survey) {
    List<Broker> brokers = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    for (Node node : survey.brokers()) {
      BrokerReport report = survey.reports().get(node.id());
      BucketStatus bucket =
          report == null || report.snapshot() == null ? null : report.snapshot().bucket();
      if (bucket != null) {
        brokers.add(new Broker(node.id(), bucket.state().word(), bucket.forMs(), bucket.detail()));
      } else {
        unknown.add(
            "Broker "
                + node.id()
                + (report == null
                    ? " is down or does not respond."
                    : " is too old for tiered storage."));
      }
    }
    Map<String, String> problems = new LinkedHashMap<>();
    Map<String, String> losses = new LinkedHashMap<>();
    for (ReplicaStatus leader : RemoteUsage.leadersIn(survey.snapshots())) {
      RemoteStatus remote = Objects.requireNonNull(leader.remote());
      if (remote.problem() != null) {
        problems.put(leader.topicPartition().toString(), remote.problem());
      }
      if (remote.claimLoss() != null) {
        losses.put(leader.topicPartition().toString(), remote.claimLoss());
      }
    }
    List<TopicPartition> unreported = unreported(survey);
    if (!unreported.isEmpty()) {
      unknown.add("No leader reports %s.".formatted(Phrases.firstAndCount(unreported)));
    }
    return new RemoteReport(
        urlOf(survey), brokers, RemoteUsage.byTopic(survey.snapshots()), problems, losses, unknown);
  }

  /** The tiered partitions whose leader is missing or did not respond. */
  static List<TopicPartition> unreported(Survey survey) {
    Set<TopicPartition> reported =
        RemoteUsage.leadersIn(survey.snapshots()).stream()
            .map(ReplicaStatus::topicPartition)
            .collect(Collectors.toSet());
    return survey.partitions().keySet().stream()
        .filter(one -> survey.isTiered(one.topic()) && !reported.contains(one))
        .toList();
  }

  /** Lists all buckets if the brokers' files differ. */
  static String urlOf(Survey survey) {
    return survey.reports().values().stream()
        .map(one -> one.configs().getOrDefault(RemoteKeys.URL, ""))
        .filter(one -> !one.isBlank())
        .distinct()
        .collect(Collectors.joining(", "));
  }

  void printPartitions() {
    problems.forEach((partition, text) ->
        System.out.println(TextTable.escape("Problem in " + partition + ": " + text)));
    losses.forEach((partition, text) ->
        System.out.println(TextTable.escape("Lost in " + partition + ": " + text)));
    unknown.forEach(line -> System.out.println("Not known: " + line));
  }
}

package dev.tidemark.server.survey;

import static java.util.Objects.requireNonNull;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.server.contract.BrokerFacts;
import dev.tidemark.server.contract.Contract;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.contract.Redundancy;
import dev.tidemark.server.contract.Tolerance;
import dev.tidemark.server.contract.TopicRules;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's metadata, with the reports of the brokers that responded.
 *
 * @param brokers the registered brokers, by id
 * @param unresponsive why an unfenced broker has no report
 * @param controller null if no active controller responded
 * @param hidesTopics whether ACLs hide topics from the caller, so that {@code partitions} lacks
 *     some
 */
public record Survey(
    boolean tidemark,
    List<Node> brokers,
    Map<TopicPartition, PartitionFacts> partitions,
    Map<String, Map<String, String>> topicConfigs,
    Map<Integer, BrokerReport> reports,
    Map<Integer, Throwable> unresponsive,
    @Nullable ControllerReport controller,
    boolean hidesTopics) {

  /** Queries all brokers in parallel, so that any number of hung brokers costs only one timeout. */
  public static Survey take(ClusterCalls calls) throws IOException {
    return take(calls, SnapshotQuery.ALL);
  }

  /** Takes a survey whose snapshots hold what {@code query} selects. */
  public static Survey take(ClusterCalls calls, SnapshotQuery query) throws IOException {
    List<Node> brokers = calls.brokers();
    var firstTry = ClusterCalls.async(() -> Optional.ofNullable(controller(calls)));
    Map<Integer, CompletableFuture<BrokerReport>> pending = new TreeMap<>();
    brokers.stream()
        .filter(node -> !node.isFenced())
        .forEach(node ->
            pending.put(
                node.id(), ClusterCalls.async(() -> BrokerReport.fetch(calls, node, query))));
    Map<Integer, BrokerReport> reports = new TreeMap<>();
    Map<Integer, Throwable> unresponsive = new TreeMap<>();
    pending.forEach((id, report) -> {
      try {
        reports.put(id, report.join());
      } catch (CompletionException e) {
        unresponsive.put(id, requireNonNull(e.getCause()));
      }
    });
    ControllerReport controller = firstTry.join().orElse(null);
    // Prefer a broker that holds its lease, since one without it may be isolated and have stale
    // metadata.
    Optional<BrokerReport> serving =
        reports.values().stream()
            .filter(one -> one.snapshot() != null && one.snapshot().serving())
            .findFirst();
    if (serving.isPresent()) {
      calls.prefer(serving.get().node());
      controller = controller == null ? controller(calls) : controller;
    }
    Map<TopicPartition, PartitionFacts> partitions = calls.partitions(null);
    List<String> keys = new ArrayList<>(TopicRules.KEYS);
    keys.addAll(
        List.of(
            "leader.replication.throttled.replicas",
            "follower.replication.throttled.replicas",
            "cleanup.policy",
            "segment.bytes",
            "retention.ms",
            "retention.bytes",
            "delete.retention.ms",
            "remote.storage.enable",
            RestoreField.CONFIG));
    var configs =
        calls.configs(
            calls.preferred(),
            ConfigResource.Type.TOPIC,
            partitions.keySet().stream().map(TopicPartition::topic).distinct().toList(),
            keys);
    partitions.keySet().removeIf(partition -> !configs.containsKey(partition.topic()));
    if (controller != null) {
      controller
          .reassignments()
          .forEach((partition, adding) ->
              partitions.computeIfPresent(
                  partition,
                  (key, one) ->
                      new PartitionFacts(
                          one.partition(),
                          one.leader(),
                          one.leaderEpoch(),
                          one.replicas(),
                          one.isr(),
                          adding)));
    }
    boolean hidesTopics =
        HiddenTopics.exist(calls, reports.values().stream().map(BrokerReport::node).toList());
    return new Survey(
        calls.isTidemark(),
        brokers,
        partitions,
        configs,
        reports,
        unresponsive,
        controller,
        hidesTopics);
  }

  private static @Nullable ControllerReport controller(ClusterCalls calls) {
    try {
      return ControllerReport.fetch(calls, calls.preferred());
    } catch (IOException e) {
      return null;
    }
  }

  /** Returns a registered broker. */
  public Node broker(int id) {
    return brokers.stream()
        .filter(node -> node.id() == id)
        .findAny()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "there is no broker " + id + "; see 'tidemark broker list'"));
  }

  /** Returns whether a broker is unfenced, responded and holds its lease. */
  public boolean isServing(int id) {
    BrokerReport report = reports.get(id);
    return report != null && (report.snapshot() == null || report.snapshot().serving());
  }

  /** Returns whether a surveyed partition's leader serves it, by its lease or by replica rounds. */
  public boolean isServed(TopicPartition partition) {
    BrokerReport report = reports.get(requireNonNull(partitions.get(partition)).leader());
    return report != null && (report.snapshot() == null || report.snapshot().serves(partition));
  }

  /** Returns the contract-related configs of a surveyed topic. */
  public TopicRules rules(String topic) {
    return TopicRules.of(requireNonNull(topicConfigs.get(topic)));
  }

  /** Returns whether a topic keeps its history in the bucket. */
  public boolean isTiered(String topic) {
    return Boolean.parseBoolean(
        topicConfigs
            .getOrDefault(topic, Map.of())
            .getOrDefault("remote.storage.enable", "")
            .strip());
  }

  /** Returns the snapshots of the brokers that have one. */
  public List<ReplicationSnapshot> snapshots() {
    return reports.values().stream().map(BrokerReport::snapshot).filter(Objects::nonNull).toList();
  }

  /** Returns the differences that partition leaders have found by comparing replicas. */
  public List<ReplicaDifference> differences() {
    return snapshots().stream().flatMap(one -> one.differences().stream()).toList();
  }

  /** Builds an index of all reported replicas, by partition and broker. */
  public Map<TopicPartition, Map<Integer, ReplicaStatus>> replicas() {
    Map<TopicPartition, Map<Integer, ReplicaStatus>> replicas = new HashMap<>();
    for (ReplicationSnapshot snapshot : snapshots()) {
      snapshot
          .replicas()
          .forEach(one ->
              replicas
                  .computeIfAbsent(one.topicPartition(), key -> new TreeMap<>())
                  .put(snapshot.brokerId(), one));
    }
    return replicas;
  }

  /** Returns each broker's rack by id; the empty string if it has none. */
  public Map<Integer, String> racks() {
    return brokers.stream()
        .collect(Collectors.toMap(Node::id, node -> Objects.toString(node.rack(), "")));
  }

  /** Returns what the cluster can lose now; null unless the quorum and all topics are known. */
  public @Nullable Tolerance tolerance() {
    ControllerReport quorum = controller;
    if (quorum == null || hidesTopics) {
      return null;
    }
    Map<String, Set<Redundancy>> topics = new HashMap<>();
    partitions.forEach((key, one) ->
        topics
            .computeIfAbsent(key.topic(), name -> new HashSet<>())
            .add(new Redundancy(one.isr(), rules(key.topic()).requiredIsr(one))));
    // A node that was just killed is fenced before it counts as lagging.
    Set<Integer> down = new HashSet<>(quorum.laggingVoters());
    brokers.stream().filter(Node::isFenced).forEach(node -> down.add(node.id()));
    return Tolerance.of(
        Redundancy.ofQuorum(quorum.voters()).only(id -> !down.contains(id)), topics, racks());
  }

  /** Evaluates every topic, in name order. */
  public List<Contract> contracts() {
    BrokerFacts facts =
        new BrokerFacts(
            racks(),
            tidemark,
            tidemark && reports.values().stream().noneMatch(BrokerReport::isLeaseOff),
            snapshots().stream().anyMatch(one -> one.unconfirmed() != null),
            reports.values().stream().anyMatch(BrokerReport::allowsFollowerReads));
    Map<String, List<PartitionFacts>> topics = new TreeMap<>();
    partitions.forEach(
        (key, one) -> topics.computeIfAbsent(key.topic(), name -> new ArrayList<>()).add(one));
    return topics.entrySet().stream()
        .map(topic -> Contract.of(topic.getKey(), rules(topic.getKey()), topic.getValue(), facts))
        .toList();
  }

  /** Fails if a broker denied its report, which says nothing about that broker's health. */
  public void requireAuthorized() {
    for (Throwable failure : unresponsive.values()) {
      if (failure.getCause() instanceof AuthorizationException denial) {
        throw denial;
      }
    }
  }

  /** Fails unless all brokers that responded report their replicas. */
  public void requireSnapshots(String command) {
    requireAuthorized();
    if (snapshots().isEmpty() || snapshots().size() < reports.size()) {
      throw new IllegalStateException(
          command
              + (reports.isEmpty()
                  ? " reached no broker at its advertised address; run 'tidemark doctor'"
                  : " needs replica positions, which Apache Kafka and Tidemark 0.1.0 (commit 57ce7a5) do not report"));
    }
  }
}

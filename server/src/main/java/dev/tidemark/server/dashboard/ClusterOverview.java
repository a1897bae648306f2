package dev.tidemark.server.dashboard;

import dev.tidemark.monitor.LeaderSummary;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationEvent;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.contract.Finding;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.dashboard.BrokerPoller.Polled;
import dev.tidemark.server.dashboard.ClusterLayout.Partition;
import dev.tidemark.server.http.LocalBroker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Combines metadata and snapshots into the data for the dashboard page. Each broker sends its
 * totals, but details only for the partitions on screen. Used by one worker thread.
 */
final class ClusterOverview {
  private static final int MAX_TRUNCATIONS = 64;

  private final LocalBroker local;
  private final BrokerPoller poller;
  private final LayoutCache layouts;

  /** The other brokers' truncations; this broker records all other events itself. */
  private final Set<ReplicationEvent> truncations = new LinkedHashSet<>();

  private final Map<Integer, Long> polledAtMs = new HashMap<>();
  private Set<String> lagging = Set.of();
  private Set<String> unconfirmed = Set.of();

  record View(
      int brokerId,
      ClusterLayout.Totals totals,
      Tally users,
      Tally internal,
      List<BrokerView> brokers,
      int page,
      int pages,
      List<PartitionView> partitions,
      List<ReplicationEvent> events,
      List<Finding> warnings) {}

  /**
   * Counts over users' topics, or over internal ones.
   *
   * @param offline the partitions without a leader that responds and serves them. Without a
   *     controller, the metadata still names leaders.
   */
  record Tally(int topics, int partitions, long offline, long underReplicated) {}

  /** {@code confirmed} counts the partitions that the broker serves without a lease. */
  record BrokerView(
      int id,
      String address,
      String rack,
      BrokerPoller.State state,
      @Nullable String httpUrl,
      int leaders,
      int confirmed,
      @Nullable LeaderSummary summary) {}

  record PartitionView(
      String name,
      String topic,
      PartitionFacts facts,
      boolean served,
      Map<Integer, ReplicaStatus> replicas) {}

  ClusterOverview(LocalBroker local, BrokerPoller poller, LayoutCache layouts) {
    this.layouts = layouts;
    this.local = local;
    this.poller = poller;
  }

  View view(String topic, String filter, int requestedPage, int pageSize) {
    ClusterLayout layout = layouts.get().layout();
    Page<Partition> page =
        Page.of(layout.matching(topic, filter, lagging, unconfirmed), requestedPage, pageSize);
    List<Partition> shown = page.rows();
    List<TopicPartition> ids = shown.stream().map(Partition::id).toList();
    Map<Integer, Polled> polled =
        poller.poll(
            layout,
            broker -> new SnapshotQuery(ids, null, polledAtMs.getOrDefault(broker, 0L), false));
    List<ReplicationSnapshot> snapshots = BrokerPoller.snapshots(polled).toList();
    lagging =
        snapshots.stream()
            .flatMap(one -> one.summary().lagging().stream())
            .collect(Collectors.toSet());
    unconfirmed =
        snapshots.stream()
            .filter(one -> !one.serving())
            .flatMap(one -> Stream.ofNullable(one.unconfirmed()))
            .flatMap(Set::stream)
            .collect(Collectors.toSet());
    return new View(
        local.config().nodeId(),
        layout.totals(),
        tally(layout, polled, false),
        tally(layout, polled, true),
        layout.brokers().stream()
            .map(one -> broker(layout, one, Objects.requireNonNull(polled.get(one.id()))))
            .toList(),
        page.page(),
        page.pages(),
        shown.stream().map(one -> partition(one, polled)).toList(),
        events(snapshots),
        layout.warnings());
  }

  private static Tally tally(ClusterLayout layout, Map<Integer, Polled> polled, boolean internal) {
    List<ClusterLayout.TopicLayout> topics =
        layout.topics().stream().filter(one -> one.counts().internal() == internal).toList();
    return new Tally(
        topics.size(),
        topics.stream().mapToInt(one -> one.counts().partitions()).sum(),
        topics.stream()
            .flatMap(topic ->
                topic.partitions().stream().filter(one -> !isServed(topic.name(), one, polled)))
            .count(),
        topics.stream().mapToLong(one -> one.counts().underReplicated()).sum());
  }

  private static boolean isServed(String topic, PartitionFacts facts, Map<Integer, Polled> polled) {
    Polled leader = polled.get(facts.leader());
    return leader != null && leader.serves(new TopicPartition(topic, facts.partition()));
  }

  private static BrokerView broker(ClusterLayout layout, BrokerRegistration broker, Polled polled) {
    Node address = layout.address(broker);
    int leaders = layout.leaderCount(broker.id());
    ReplicationSnapshot snapshot = polled.snapshot();
    Set<String> unconfirmed =
        snapshot == null || snapshot.serving() ? null : snapshot.unconfirmed();
    return new BrokerView(
        broker.id(),
        address == null ? "" : address.host() + ":" + address.port(),
        broker.rack().orElse(""),
        polled.state(),
        layout.httpUrl(broker.id()),
        leaders,
        unconfirmed == null ? 0 : Math.max(0, leaders - unconfirmed.size()),
        snapshot == null ? null : snapshot.summary());
  }

  private static PartitionView partition(Partition partition, Map<Integer, Polled> polled) {
    Map<Integer, ReplicaStatus> replicas = new TreeMap<>();
    TopicPartition id = partition.id();
    for (ReplicationSnapshot snapshot : BrokerPoller.snapshots(polled).toList()) {
      for (ReplicaStatus replica : snapshot.replicas()) {
        if (replica.topicPartition().equals(id)) {
          replicas.put(snapshot.brokerId(), replica);
        }
      }
    }
    return new PartitionView(
        partition.name(),
        partition.topic(),
        partition.facts(),
        isServed(partition.topic(), partition.facts(), polled),
        replicas);
  }

  private List<ReplicationEvent> events(List<ReplicationSnapshot> snapshots) {
    List<ReplicationEvent> events = new ArrayList<>();
    for (ReplicationSnapshot snapshot : snapshots) {
      if (snapshot.brokerId() == local.config().nodeId()) {
        events.addAll(snapshot.events());
      } else {
        polledAtMs.put(snapshot.brokerId(), snapshot.timestampMs());
        snapshot.events().stream()
            .filter(event -> event.kind() == ReplicationEvent.Kind.TRUNCATION)
            .forEach(truncations::add);
      }
    }
    while (truncations.size() > MAX_TRUNCATIONS) {
      truncations.remove(truncations.iterator().next());
    }
    events.addAll(truncations);
    events.sort(Comparator.comparingLong(ReplicationEvent::timestampMs));
    return events;
  }
}

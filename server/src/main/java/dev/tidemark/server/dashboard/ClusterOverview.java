package dev.tidemark.server.dashboard;

import dev.tidemark.group.GroupStatus;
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
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Combines metadata and snapshots into the data for the dashboard page. Each broker sends its
 * totals, but details only for the partitions on screen. Used by one worker thread.
 */
final class ClusterOverview {
  private static final int PAGE_SIZE = 12;
  private static final int MAX_TRUNCATIONS = 64;

  private final LocalBroker local;
  private final BrokerPoller poller;

  /** The other brokers' truncations; this broker records all other events itself. */
  private final Set<ReplicationEvent> truncations = new LinkedHashSet<>();

  private final Map<Integer, Long> polledAtMs = new HashMap<>();
  private Set<String> lagging = Set.of();
  private @Nullable ClusterLayout cached;

  record View(
      int brokerId,
      ClusterLayout.Totals totals,
      List<BrokerView> brokers,
      int page,
      int pages,
      List<PartitionView> partitions,
      List<ReplicationEvent> events,
      List<Finding> warnings) {}

  record BrokerView(
      int id,
      String address,
      String rack,
      BrokerPoller.State state,
      @Nullable String httpUrl,
      int leaders,
      @Nullable LeaderSummary summary) {}

  record PartitionView(
      String name, String topic, PartitionFacts facts, Map<Integer, ReplicaStatus> replicas) {}

  /** {@code lag} is null if a partition's leader did not respond. */
  record GroupView(String id, String state, List<String> topics, @Nullable Long lag) {}

  ClusterOverview(LocalBroker local, BrokerPoller poller) {
    this.local = local;
    this.poller = poller;
  }

  View view(String filter, int requestedPage) {
    ClusterLayout layout = layout();
    List<Partition> matching = layout.matching(filter, lagging);
    int pages = Math.max(1, (matching.size() + PAGE_SIZE - 1) / PAGE_SIZE);
    int page = Math.min(requestedPage, pages - 1);
    List<Partition> shown =
        matching.subList(page * PAGE_SIZE, Math.min(matching.size(), (page + 1) * PAGE_SIZE));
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
    return new View(
        local.config().nodeId(),
        layout.totals(),
        layout.brokers().stream()
            .map(one -> broker(layout, one, Objects.requireNonNull(polled.get(one.id()))))
            .toList(),
        page,
        pages,
        shown.stream().map(one -> partition(one, snapshots)).toList(),
        events(snapshots),
        layout.warnings());
  }

  private ClusterLayout layout() {
    MetadataImage image =
        local
            .<MetadataImage>call(
                BrokerPoller.TIMEOUT_MS,
                (broker, result) -> result.complete(broker.insight().applied()))
            .join();
    if (cached == null || !cached.isCurrent(image)) {
      cached = new ClusterLayout(image, local.config());
    }
    return cached;
  }

  private static BrokerView broker(ClusterLayout layout, BrokerRegistration broker, Polled polled) {
    Node address = layout.address(broker);
    return new BrokerView(
        broker.id(),
        address == null ? "" : address.host() + ":" + address.port(),
        broker.rack().orElse(""),
        polled.state(),
        layout.httpUrl(broker.id()),
        layout.leaderCount(broker.id()),
        polled.snapshot() == null ? null : polled.snapshot().summary());
  }

  private static PartitionView partition(Partition partition, List<ReplicationSnapshot> snapshots) {
    Map<Integer, ReplicaStatus> replicas = new TreeMap<>();
    TopicPartition id = partition.id();
    for (ReplicationSnapshot snapshot : snapshots) {
      for (ReplicaStatus replica : snapshot.replicas()) {
        if (replica.topicPartition().equals(id)) {
          replicas.put(snapshot.brokerId(), replica);
        }
      }
    }
    return new PartitionView(partition.name(), partition.topic(), partition.facts(), replicas);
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

  /**
   * Lists the groups with their lag: fetches the committed offsets from the coordinators, then the
   * high watermarks.
   */
  List<GroupView> groups() {
    ClusterLayout layout = layout();
    List<GroupStatus> groups =
        BrokerPoller.snapshots(
                poller.poll(
                    layout, broker -> new SnapshotQuery(List.of(), null, Long.MAX_VALUE, true)))
            .flatMap(one -> one.groups().stream())
            .toList();
    if (groups.isEmpty()) {
      return List.of();
    }
    Set<TopicPartition> consumed =
        groups.stream()
            .flatMap(group -> group.offsets().stream())
            .map(one -> new TopicPartition(one.topic(), one.partition()))
            .collect(Collectors.toSet());
    List<Partition> all = layout.partitions();
    Map<TopicPartition, Long> ends = new HashMap<>();
    BrokerPoller.snapshots(
            poller.poll(
                layout,
                broker ->
                    new SnapshotQuery(
                        all.stream()
                            .filter(one -> source(one) == broker)
                            .map(Partition::id)
                            .filter(consumed::contains)
                            .toList(),
                        null,
                        Long.MAX_VALUE,
                        false)))
        .flatMap(one -> one.replicas().stream())
        .forEach(replica -> ends.put(replica.topicPartition(), replica.highWatermark()));
    return groups.stream()
        .map(
            group ->
                new GroupView(
                    group.groupId(),
                    group.state(),
                    group.offsets().stream()
                        .map(GroupStatus.Offset::topic)
                        .distinct()
                        .sorted()
                        .toList(),
                    lag(group, ends)))
        .toList();
  }

  /**
   * The broker to ask for a partition's high watermark. Prefers this broker if it is in the ISR,
   * which spares the leaders from encoding thousands of partitions.
   */
  private int source(Partition partition) {
    int self = local.config().nodeId();
    return partition.facts().isr().contains(self) ? self : partition.facts().leader();
  }

  private static @Nullable Long lag(GroupStatus group, Map<TopicPartition, Long> ends) {
    long lag = 0;
    for (GroupStatus.Offset committed : group.offsets()) {
      Long end = ends.get(new TopicPartition(committed.topic(), committed.partition()));
      if (end == null) {
        return null;
      }
      lag += Math.max(0, end - committed.offset());
    }
    return lag;
  }
}

package dev.tidemark.server.dashboard;

import static java.util.Comparator.comparing;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;

import dev.tidemark.link.SyncStatus;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.Viewer;
import dev.tidemark.server.survey.LagTrend;
import dev.tidemark.server.survey.LinkState;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The list of links, and one link's mirrors.
 *
 * @param trends by link; they outlive the request, since a prediction needs earlier samples
 */
record LinkPages(
    ClusterLayout layout,
    BrokerCalls calls,
    Viewer viewer,
    ConcurrentMap<String, LagTrend> trends) {
  private static final Comparator<LinkState.Partition> WORST_FIRST =
      comparing((LinkState.Partition one) -> one.problem() == null)
          .thenComparing(one -> !one.needsCatchingUp())
          // Mirrors that have caught up keep their order, so that their rows do not jump.
          .thenComparingLong(one ->
              one.needsCatchingUp()
                  ? -Objects.requireNonNullElse(one.lagOffsets(), Long.MAX_VALUE)
                  : 0);

  /**
   * A link in the list. It has none of the link's configs.
   *
   * @param state that of the worst mirror, or no-mirrors, sync-problem or caught-up
   * @param lagOffsets the sum over the mirrors that know theirs; null if none does
   * @param lagMs that of the slowest mirror; null if one does not know its own
   */
  record Row(
      String name,
      String state,
      int partitions,
      @Nullable Long lagOffsets,
      @Nullable Long lagMs,
      @Nullable Double percentCopied,
      @Nullable Long catchUpSeconds) {}

  /** {@code problems} are those of the sync; a mirror's own is in its partitions. */
  record Detail(
      Row link,
      LinkConfig config,
      List<String> problems,
      @Nullable Long offsetsAgeMs,
      Page<LinkState.Partition> partitions) {}

  Page<Row> list(int requestedPage) {
    Page<LinkConfig> page =
        Page.of(List.copyOf(LinkConfig.all(layout.image()).values()), requestedPage);
    return page.withRows(states(page.rows()).stream().map(LinkPages::row).toList());
  }

  Detail describe(String name, String filter, int requestedPage) {
    viewer.require(DESCRIBE_CONFIGS, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
    LinkConfig link = LinkConfig.all(layout.image()).get(name);
    if (link == null) {
      throw new HttpException(
          HttpResponseStatus.NOT_FOUND,
          Errors.RESOURCE_NOT_FOUND.name(),
          "There is no link " + name + ".");
    }
    LinkState state = states(List.of(link)).get(0);
    List<LinkState.Partition> partitions =
        state.partitions().stream()
            .filter(one -> (one.topic() + "-" + one.partition()).contains(filter))
            .sorted(WORST_FIRST)
            .toList();
    return new Detail(
        row(state),
        link,
        state.problems(),
        state.offsetsAgeMs(),
        Page.of(partitions, requestedPage));
  }

  private List<LinkState> states(List<LinkConfig> links) {
    trends.keySet().retainAll(LinkConfig.all(layout.image()).keySet());
    if (links.isEmpty()) {
      return List.of();
    }
    long askedAtMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    Map<TopicPartition, ReplicaStatus> leaders = new HashMap<>();
    Map<String, SyncStatus> syncs = new HashMap<>();
    for (ReplicationSnapshot snapshot : snapshots(links)) {
      snapshot.links().forEach(sync -> syncs.putIfAbsent(sync.link(), sync));
      snapshot.replicas().forEach(replica -> leaders.put(replica.topicPartition(), replica));
    }
    return links.stream()
        .map(link -> LinkState.of(link, mirrorsOf(link), leaders, syncs.get(link.name())))
        .map(state ->
            trends
                .computeIfAbsent(state.link().name(), name -> new LagTrend())
                .add(state, askedAtMs))
        .toList();
  }

  private List<LinkState.Topic> mirrorsOf(LinkConfig link) {
    return layout.topics().stream()
        .map(one -> new LinkState.Topic(one.name(), one.partitions().size(), one.rules().link()))
        .filter(one -> one.link().isMirror() && one.link().name().equals(link.name()))
        .toList();
  }

  /** Asks every broker, since the one that runs the links' syncs may lead no mirror. */
  private List<ReplicationSnapshot> snapshots(List<LinkConfig> links) {
    Map<Integer, List<TopicPartition>> led =
        links.stream()
            .flatMap(link -> mirrorsOf(link).stream())
            .flatMap(topic -> layout.partitionsOf(topic.name()))
            .collect(Collectors.groupingBy(layout::leader));
    List<Integer> brokers =
        layout.brokers().stream().filter(one -> !one.fenced()).map(BrokerRegistration::id).toList();
    return calls.askAll(
        brokers,
        peer -> {
          List<TopicPartition> own = led.getOrDefault(peer.node().id(), List.of());
          var query = new SnapshotQuery(own, null, Long.MAX_VALUE, false);
          return SnapshotCall.fetch(peer.caller(), peer.node(), query, BrokerCalls.TIMEOUT_MS)
              .filter(ReplicationSnapshot::serving)
              .stream()
              .toList();
        });
  }

  private static Row row(LinkState state) {
    List<LinkState.Partition> all = state.partitions();
    List<Long> lagsMs =
        all.stream().map(LinkState.Partition::lagMs).filter(Objects::nonNull).sorted().toList();
    return new Row(
        state.link().name(),
        word(state),
        all.size(),
        all.stream().anyMatch(one -> one.lagOffsets() != null) ? state.lagOffsets() : null,
        all.isEmpty() || lagsMs.size() < all.size() ? null : lagsMs.get(lagsMs.size() - 1),
        state.percentCopied(),
        state.caughtUp() ? null : state.catchUpSeconds());
  }

  private static String word(LinkState state) {
    LinkState.Partition worst = state.partitions().stream().min(WORST_FIRST).orElse(null);
    if (!state.problems().isEmpty() && (worst == null || worst.problem() == null)) {
      return "sync-problem";
    }
    if (worst == null) {
      return "no-mirrors";
    }
    return state.caughtUp() && state.link().bytesPerSecond() > 0 ? "caught-up" : worst.state();
  }
}

package dev.tidemark.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.fetch.ReplicationQuota;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One link on one data shard: reads the source's metadata, and routes each mirror to the source's
 * leader. Every failure leads back here, so the pace of these refreshes is the only backoff.
 */
final class SourceCluster {
  private static final Logger LOG = LoggerFactory.getLogger(SourceCluster.class);
  private static final long REFRESH_MS = 5_000;
  private static final long MIN_BACKOFF_MS = 20;
  private static final long MAX_BACKOFF_MS = 1_000;
  private static final long LOG_INTERVAL_MS = 60_000;

  private final LinkContext context;
  private final ReplicationQuota quota;
  private final Runnable whenEmpty;
  private final Map<PartitionLeader, Mirror> mirrors = new LinkedHashMap<>();
  private final Map<HostPort, SourceBroker> brokers = new LinkedHashMap<>();
  private LinkConfig config;
  private LinkDialers.@Nullable Access access;

  /** The bootstrap servers, then the brokers of the last metadata. Refreshes take turns. */
  private List<HostPort> addresses = List.of();

  private int turn;
  private Timers.@Nullable Timer nextRefresh;
  private boolean isRefreshing;
  private boolean isRefreshDueSoon;
  private long backoffMs = MIN_BACKOFF_MS;
  private long nextLogMs = Long.MIN_VALUE;
  private boolean isClosed;

  SourceCluster(
      LinkContext context, LinkConfig config, ReplicationQuota quota, Runnable whenEmpty) {
    this.context = context;
    this.config = config;
    this.quota = quota;
    this.whenEmpty = whenEmpty;
    quota.bytesPerSecond(config.bytesPerSecond());
  }

  LinkContext context() {
    return context;
  }

  LinkConfig config() {
    return config;
  }

  ReplicationQuota quota() {
    return quota;
  }

  void onConfig(LinkConfig changed) {
    config = changed;
    quota.bytesPerSecond(changed.bytesPerSecond());
  }

  Collection<Mirror> mirrors() {
    return mirrors.values();
  }

  @Nullable Mirror find(PartitionLeader leader) {
    return mirrors.get(leader);
  }

  /** Does nothing if the leader's epoch has a mirror already. */
  void add(HostedReplica replica, PartitionLeader leader) {
    if (!mirrors.containsKey(leader)) {
      Mirror mirror = new Mirror(replica, leader, this);
      mirrors.put(leader, mirror);
      leader.addObserver(mirror);
      refreshSoon();
    }
  }

  void remove(Mirror mirror) {
    mirrors.remove(mirror.leader());
  }

  void onProblem(MirrorProblem problem) {
    long nowMs = context.shard().clock().monotonicMs();
    // The source's elections cause brief errors, which matter only if they last.
    if (backoffMs == MAX_BACKOFF_MS && nowMs >= nextLogMs) {
      nextLogMs = nowMs + LOG_INTERVAL_MS;
      LOG.warn("[Link {}] {}", config.name(), problem.message());
    }
    refreshSoon();
  }

  void refreshSoon() {
    if (!isRefreshing && !isRefreshDueSoon && !isClosed) {
      refreshIn(backoffMs);
      isRefreshDueSoon = true;
    }
  }

  private void refreshIn(long delayMs) {
    if (nextRefresh != null) {
      nextRefresh.cancel();
    }
    nextRefresh = context.shard().timers().schedule(delayMs, this::refresh);
  }

  private void refresh() {
    // Checked only here, so that the connections outlast the gap between two leader epochs.
    if (mirrors.isEmpty()) {
      close();
      whenEmpty.run();
      return;
    }
    backoffMs = isRefreshDueSoon ? Math.min(MAX_BACKOFF_MS, 2 * backoffMs) : MIN_BACKOFF_MS;
    isRefreshDueSoon = false;
    isRefreshing = true;
    context.dialers().load(config.name(), Reply.of(this::requestMetadata, this::onUnconfigured));
  }

  private void onUnconfigured(Throwable failure) {
    var problem =
        new MirrorProblem(MirrorProblem.Kind.UNCONFIGURED, String.valueOf(failure.getMessage()));
    List.copyOf(mirrors.values()).forEach(mirror -> mirror.fail(problem));
    disconnect();
    endRefresh();
  }

  private void requestMetadata(LinkDialers.Access loaded) {
    if (isClosed) {
      return;
    }
    if (!loaded.equals(access)) {
      disconnect();
      access = loaded;
      addresses = loaded.bootstrap();
    }
    List<Mirror> asked = List.copyOf(mirrors.values());
    Set<String> topics = new TreeSet<>();
    asked.forEach(mirror -> topics.add(mirror.partition().topic()));
    turn = (turn + 1) % addresses.size();
    brokerAt(addresses.get(turn))
        .queryConnection()
        .call(
            SourceConnection.metadataRequest(topics),
            response -> {
              try {
                onMetadata(asked, (MetadataResponseData) response);
              } finally {
                endRefresh();
              }
            },
            this::onUnanswered);
  }

  /** Mirrors that are copying from other brokers go on. */
  private void onUnanswered(MirrorProblem problem) {
    mirrors.values().stream()
        .filter(Mirror::needsMetadata)
        .toList()
        .forEach(mirror -> mirror.fail(problem));
    endRefresh();
  }

  private SourceBroker brokerAt(HostPort address) {
    return brokers.computeIfAbsent(
        address, key -> new SourceBroker(this, key, requireNonNull(access).dialer()));
  }

  private void onMetadata(List<Mirror> asked, MetadataResponseData response) {
    Map<Integer, HostPort> byId = new TreeMap<>();
    response.brokers().forEach(one -> byId.put(one.nodeId(), new HostPort(one.host(), one.port())));
    Set<HostPort> known = new LinkedHashSet<>(requireNonNull(access).bootstrap());
    known.addAll(byId.values());
    addresses = List.copyOf(known);
    Map<TopicPartition, MetadataResponsePartition> partitions = new HashMap<>();
    for (MetadataResponseTopic topic : response.topics()) {
      topic
          .partitions()
          .forEach(
              one -> partitions.put(new TopicPartition(topic.name(), one.partitionIndex()), one));
    }
    for (Mirror mirror : asked) {
      route(
          mirror,
          response.topics().find(mirror.partition().topic()),
          partitions.get(mirror.partition()),
          byId);
    }
    for (HostPort address : List.copyOf(brokers.keySet())) {
      if (!known.contains(address) && !brokerAt(address).hasMirrors()) {
        requireNonNull(brokers.remove(address)).close();
      }
    }
  }

  private void route(
      Mirror mirror,
      @Nullable MetadataResponseTopic topic,
      @Nullable MetadataResponsePartition partition,
      Map<Integer, HostPort> addressesById) {
    String name = mirror.partition().topic();
    Errors error =
        topic == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(topic.errorCode());
    HostPort leader = partition == null ? null : addressesById.get(partition.leaderId());
    if (topic != null && isReplaced(mirror, topic.topicId())) {
      // At once, since a source that is too old to fetch by id would report no error.
      mirror.fail(
          MirrorProblem.gone(
              "The source's topic %s was deleted and created again.".formatted(name)));
    } else if (partition != null && leader != null) {
      mirror.onSourceLeader(brokerAt(leader), partition.leaderEpoch());
    } else if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION
        || (error == Errors.NONE && partition == null)) {
      failUnlessRouted(
          mirror, MirrorProblem.gone("The source no longer has %s.".formatted(mirror.partition())));
    } else {
      failUnlessRouted(
          mirror,
          MirrorProblem.of(error == Errors.NONE ? Errors.LEADER_NOT_AVAILABLE : error, name));
    }
  }

  private static boolean isReplaced(Mirror mirror, Uuid topicId) {
    return !topicId.equals(Uuid.ZERO_UUID)
        && !mirror.sourceTopicId().equals(Uuid.ZERO_UUID)
        && !topicId.equals(mirror.sourceTopicId());
  }

  /** One broker's metadata may be outdated, so a mirror that copies waits for its own error. */
  private static void failUnlessRouted(Mirror mirror, MirrorProblem problem) {
    if (mirror.needsMetadata()) {
      mirror.fail(problem);
    }
  }

  private void endRefresh() {
    isRefreshing = false;
    if (mirrors.values().stream().anyMatch(Mirror::needsMetadata)) {
      refreshSoon();
    } else if (!isClosed) {
      refreshIn(REFRESH_MS);
    }
  }

  private void disconnect() {
    access = null;
    brokers.values().forEach(SourceBroker::close);
    brokers.clear();
  }

  void close() {
    isClosed = true;
    if (nextRefresh != null) {
      nextRefresh.cancel();
    }
    disconnect();
  }
}

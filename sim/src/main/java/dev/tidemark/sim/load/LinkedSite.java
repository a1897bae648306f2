package dev.tidemark.sim.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorProblem;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ClusterChecks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;

/** One of two linked clusters, as their operator and one topic's producer see it. */
public final class LinkedSite {
  /** The name of the link in both clusters. */
  public static final String LINK = "causeway";

  final SimulatedCluster cluster;
  final ClusterChecks checks;
  final ClusterClient client;
  private final Map<MirrorProblem, Boolean> hadExpiredMarkerAtStop = new HashMap<>();
  private SimulatedCluster.@Nullable Sent pending;

  public LinkedSite(SimulatedCluster cluster, ClusterChecks checks, String topic) {
    this.cluster = cluster;
    this.checks = checks;
    this.client = new ClusterClient(cluster, "link-operator-" + topic, topic);
  }

  TopicLink link() {
    return checks.linkOf(client.topic());
  }

  private TopicImage topic() {
    return requireNonNull(checks.image().topics().getTopic(client.topic()));
  }

  /** The configs that make a topic of the other cluster a mirror of this one's. */
  public Map<String, String> mirrorConfigs() {
    return link().mirrorConfigs(LINK, topic().id());
  }

  /** Whether the topic is in this state. If not, requests it once more. */
  public boolean reach(TopicLink.State state) {
    return reach(state, Map.of(TopicLink.STATE, state.word()));
  }

  /**
   * The request goes to any broker, and the next one waits for its outcome. So no delayed copy can
   * undo a later change, which a real operator rules out by reading the state between commands.
   */
  boolean reach(TopicLink.State state, Map<String, String> configs) {
    if (pending != null && pending.isPending()) {
      return false;
    }
    if (link().state() != state) {
      var request = AdminRequests.alterConfigs(ConfigResource.Type.TOPIC, client.topic(), configs);
      pending =
          cluster.send(
              client.anyNode(), ClusterNode.PORT, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request);
    }
    return link().state() == state;
  }

  /** The partition's open replicas. */
  public List<PartitionReplica> replicas(int partition) {
    return cluster.brokers().stream()
        .map(ClusterNode::insight)
        .filter(Objects::nonNull)
        .map(insight -> insight.replica(client.topic(), partition))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Null unless a broker leads the partition in the newest committed epoch. */
  public @Nullable PartitionLeader leader(int partition) {
    int epoch = requireNonNull(topic().partitions().get(partition)).leaderEpoch;
    for (PartitionReplica replica : replicas(partition)) {
      if (replica instanceof PartitionLeader leader && leader.leaderEpoch() == epoch) {
        return leader;
      }
    }
    return null;
  }

  /** Null unless the partition is a mirror with a leader. */
  public @Nullable MirrorStatus status(int partition) {
    PartitionLeader leader = leader(partition);
    return leader == null
        ? null
        : requireNonNull(cluster.node(leader.brokerId()).insight())
            .mirror(client.topic(), partition);
  }

  /** What the leader of this mirror would report. */
  MirrorPosition position(int partition) {
    return MirrorPosition.of(leader(partition), status(partition));
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(cluster.scheduler.nowNs());
  }

  /** Whether this mirror has committed the whole log of the source's leader. */
  public boolean hasCopied(LinkedSite source, int partition) {
    PartitionLeader own = leader(partition);
    PartitionLeader original = source.leader(partition);
    if (own == null || original == null) {
      return false;
    }
    long endOffset = original.log().logEndOffset();
    return own.highWatermark() == endOffset
        && own.log().logEndOffset() == endOffset
        && (Math.max(own.log().logStartOffset(), original.log().logStartOffset()) == endOffset
            || own.log().epochs().epochForOffset(endOffset - 1)
                == original.log().epochs().epochForOffset(endOffset - 1));
  }

  /**
   * Judges each stop of this mirror when it first appears. The source goes on compacting, so any
   * marker is gone in the end.
   */
  public void judgeStops(LinkedSite source) {
    for (int i = 0; i < partitions(); i++) {
      int partition = i;
      MirrorStatus status = status(partition);
      if (status != null && status.hasStopped()) {
        hadExpiredMarkerAtStop.computeIfAbsent(
            requireNonNull(status.problem()),
            stop ->
                namedTransactions(partition, stop)
                    .anyMatch(offset ->
                        source.checks.hasExpiredMarker(client.topic(), partition, offset)));
      }
    }
  }

  /** Whether this mirror has stopped within a transaction whose marker the source has removed. */
  public boolean hasStoppedAtMissedMarker(LinkedSite source, int partition) {
    MirrorStatus status = status(partition);
    MirrorProblem stop = status == null ? null : status.problem();
    return stop != null
        && hadExpiredMarkerAtStop.getOrDefault(stop, false)
        && namedTransactions(partition, stop)
            .anyMatch(offset ->
                source.checks.survey().hasPurgedMarker(client.topic(), partition, offset));
  }

  /** The first offsets of the open transactions whose markers the problem calls missing. */
  private LongStream namedTransactions(int partition, MirrorProblem stop) {
    return requireNonNull(leader(partition)).log().producers().entries().stream()
        .mapToLong(ProducerEntry::currentTxnFirstOffset)
        .filter(offset ->
            stop.message()
                .contains(
                    "the marker of the transaction in %s-%d from offset %d,"
                        .formatted(client.topic(), partition, offset)));
  }

  public int partitions() {
    return topic().partitions().size();
  }

  @Override
  public String toString() {
    return client.topic() + " in " + cluster.clusterId() + ", " + link().state().word();
  }
}

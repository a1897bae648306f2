package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.RemoteObject;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.VirtualBucket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Watches a tiered partition's replicas, its committed mark and the bucket. */
final class TierChecks {
  private static final long INTERVAL_NS = 50_000_000;

  private final SimulatedCluster cluster;
  private final TwinTopic topic;
  private final VirtualBucket bucket;
  private final LogId id;
  private Scheduler.@Nullable Event next;

  TierChecks(SimulatedCluster cluster, TwinTopic topic, VirtualBucket bucket) {
    this.cluster = cluster;
    this.topic = topic;
    this.bucket = bucket;
    this.id = topic.id();
  }

  TierMark mark() {
    return TierMarks.of(topic.image(), id.topicId(), 0);
  }

  List<RemoteObject> objects() {
    String prefix = cluster.clusterId() + "/" + RemoteObject.prefixOf(id);
    return bucket.objects().keySet().stream()
        .filter(key -> key.startsWith(prefix))
        .map(key -> requireNonNull(RemoteObject.parse(key.substring(prefix.length()))))
        .toList();
  }

  void start() {
    TierMark mark = mark();
    if (mark.isActive() && cluster.all().stream().anyMatch(ClusterNode::isReady)) {
      check(mark);
    }
    next = cluster.scheduler.after(INTERVAL_NS, "checks", "tiering", this::start);
  }

  void stop() {
    requireNonNull(next).cancel();
  }

  private void check(TierMark mark) {
    for (ClusterNode node : cluster.all()) {
      NodeInsight insight = node.isReady() ? node.insight() : null;
      PartitionReplica replica = insight == null ? null : insight.replica(topic.name, 0);
      require(
          "the log of %s not to start above the end of %s".formatted(node.host(), mark),
          replica == null || replica.log().logStartOffset() <= mark.endOffset());
    }
    Map<Long, RemoteObject> byId = new HashMap<>();
    objects().forEach(object -> byId.put(object.id(), object));
    long offset = mark.endOffset();
    for (long wanted = mark.head(); offset > mark.startOffset(); ) {
      RemoteObject object = byId.get(wanted);
      if (object == null || object.endOffset() != offset) {
        throw new AssertionError("no object of %s ends at offset %d".formatted(mark, offset));
      }
      offset = object.startOffset();
      wanted = object.parent();
    }
  }
}

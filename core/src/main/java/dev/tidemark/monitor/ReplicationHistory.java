package dev.tidemark.monitor;

import dev.tidemark.controller.ElectionAlarms;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metrics.Latency;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.monitor.ReplicationEvent.Kind;
import dev.tidemark.replica.stats.ReplicaEvents;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicsDelta;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Records events and commit latency since the broker started, in bounded memory. Each data shard
 * has its own history, which covers the partitions that map to that shard, even those that this
 * broker does not host.
 */
final class ReplicationHistory implements MetadataListener, ReplicaEvents {
  /** The limit per {@link Bucket}. */
  private static final int MAX_EVENTS = 32;

  private static final int MAX_COUNTED_ELECTIONS = 16;
  private static final long RECENT_MS = 600_000;
  private static final double[] QUANTILES = {0.5, 0.99, 0.999};

  static final Comparator<ReplicationEvent> OLDEST_FIRST =
      Comparator.comparingLong(ReplicationEvent::timestampMs)
          .thenComparingInt(ReplicationEvent::leaderEpoch)
          .thenComparing(ReplicationEvent::kind);

  private final int brokerId;
  private final Share share;
  private final Clock clock;
  private final Clock replicaClock;
  private final Latency commits;
  private final Map<Bucket, ArrayDeque<ReplicationEvent>> events = new LinkedHashMap<>();
  private final Map<LogId, long[]> electionTimesMs = new HashMap<>();
  private long elections;
  private long isrShrinks;
  private long isrExpands;
  private long lostTails;
  private long lostOffsets;
  private long lastLostTailMs;

  /**
   * A group of events with its own size limit. Separate buckets keep a flood of ISR changes from
   * evicting an unclean election, and events of internal topics from evicting those of user topics.
   */
  private record Bucket(Kind kind, boolean internal) {}

  ReplicationHistory(int brokerId, Shard shard, Share share) {
    this.share = share;
    this.brokerId = brokerId;
    this.clock = shard.clock();
    this.replicaClock = shard.replicaClock();
    this.commits = new Latency(replicaClock.monotonicNs());
  }

  @Override
  public void onCommitted(long latencyNs, long nowNs) {
    commits.add(latencyNs, nowNs);
  }

  @Override
  public void onTruncated(LogId id, int leaderEpoch, long startOffset, long endOffsetExclusive) {
    lostTails++;
    lostOffsets += endOffsetExclusive - startOffset;
    lastLostTailMs = clock.wallMs();
    add(
        Kind.TRUNCATION,
        id,
        leaderEpoch,
        brokerId,
        "truncated offsets " + startOffset + " to " + (endOffsetExclusive - 1));
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    TopicsDelta topics = delta.topicsDelta();
    if (topics == null) {
      return;
    }
    if (!topics.deletedTopicIds().isEmpty()) {
      electionTimesMs.keySet().removeIf(id -> topics.deletedTopicIds().contains(id.topicId()));
    }
    for (TopicDelta topic : topics.changedTopics().values()) {
      topic
          .partitionChanges()
          .forEach((index, after) -> {
            PartitionRegistration before = topic.image().partitions().get(index);
            if (before != null && share.owns(topic.name(), index)) {
              LogId id = new LogId(topic.name(), index, topic.id());
              compareLeaders(id, before, after);
              compareIsrs(id, before, after);
            }
          });
    }
  }

  private void compareLeaders(LogId id, PartitionRegistration before, PartitionRegistration after) {
    if (after.leader == before.leader) {
      return;
    }
    if (!after.hasLeader()) {
      add(Kind.NO_LEADER, id, after.leaderEpoch, before.leader, "stopped leading");
      return;
    }
    if (ElectionAlarms.isUnclean(before, after)) {
      add(Kind.UNCLEAN_ELECTION, id, after.leaderEpoch, after.leader, "won an unclean election");
    } else {
      add(Kind.ELECTION, id, after.leaderEpoch, after.leader, "was elected leader");
    }
    elections += after.leader == brokerId ? 1 : 0;
    if (Replicas.contains(after.replicas, brokerId)) {
      electionTimesMs.merge(
          id,
          new long[] {clock.monotonicMs()},
          (earlier, now) ->
              LongStream.concat(Arrays.stream(now), Arrays.stream(earlier))
                  .limit(MAX_COUNTED_ELECTIONS)
                  .toArray());
    }
  }

  private void compareIsrs(LogId id, PartitionRegistration before, PartitionRegistration after) {
    // Only the partition's leader counts an ISR change, so that the sum over all brokers is the
    // cluster's total.
    int counted = (after.hasLeader() ? after.leader : before.leader) == brokerId ? 1 : 0;
    for (int left : Replicas.copyWithout(before.isr, after.isr)) {
      isrShrinks += counted;
      add(Kind.ISR_SHRINK, id, after.leaderEpoch, left, "left the ISR");
    }
    for (int joined : Replicas.copyWithout(after.isr, before.isr)) {
      isrExpands += counted;
      add(Kind.ISR_EXPAND, id, after.leaderEpoch, joined, "joined the ISR");
    }
  }

  private void add(Kind kind, LogId id, int leaderEpoch, int broker, String action) {
    ReplicationEvent event =
        new ReplicationEvent(
            clock.wallMs(),
            kind,
            id.topic(),
            id.partition(),
            leaderEpoch,
            broker,
            "Broker " + broker + " " + action);
    ArrayDeque<ReplicationEvent> latest =
        events.computeIfAbsent(
            new Bucket(kind, Topic.isInternal(id.topic())), key -> new ArrayDeque<>());
    if (latest.size() == MAX_EVENTS) {
      latest.removeFirst();
    }
    latest.add(event);
  }

  List<ReplicationEvent> eventsSince(long timestampMs) {
    return events.values().stream()
        .flatMap(Collection::stream)
        .filter(event -> event.timestampMs() >= timestampMs)
        .toList();
  }

  int recentElections(LogId id) {
    long[] timesMs = electionTimesMs.get(id);
    if (timesMs == null) {
      return 0;
    }
    long sinceMs = clock.monotonicMs() - RECENT_MS;
    return (int) Arrays.stream(timesMs).filter(ms -> ms > sinceMs).count();
  }

  Latency.Sample commits() {
    return commits.sample(replicaClock.monotonicNs());
  }

  static CommitLatency commitLatency(Latency.Sample sample) {
    double[] ms = sample.quantilesMs(QUANTILES);
    return new CommitLatency(ms[0], ms[1], ms[2], sample.count(), sample.sumMs());
  }

  void visit(MetricVisitor visitor) {
    visitor.counter("kafka_server_replicamanager_isrshrinks_total", List.of(), isrShrinks);
    visitor.counter("kafka_server_replicamanager_isrexpands_total", List.of(), isrExpands);
    visitor.counter("tidemark_leader_elections_total", List.of(), elections);
    visitor.counter("tidemark_lost_tails_total", List.of(), lostTails);
    visitor.counter("tidemark_lost_tail_offsets_total", List.of(), lostOffsets);
    // A restarted broker truncates before its first scrape, so Prometheus's increase() misses that
    // truncation in the counter. This gauge shows it.
    visitor.gauge(
        "tidemark_lost_tail_timestamp_seconds", List.of(), lastLostTailMs / 1000, Math::max);
    visitor.latency("tidemark_commit_latency_seconds", List.of(), QUANTILES, commits(), 1000);
  }
}

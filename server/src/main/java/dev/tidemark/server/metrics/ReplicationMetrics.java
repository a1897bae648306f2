package dev.tidemark.server.metrics;

import dev.tidemark.group.GroupStatus;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.monitor.RemoteUsage;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.quorum.QuorumMetrics;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.tier.BucketStatus;
import dev.tidemark.tier.RemoteStatus;
import io.prometheus.metrics.model.snapshots.Labels;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeQuorumResponseData;

/**
 * Derives the per-partition, per-follower and per-group metrics from a snapshot, off the data
 * shard.
 */
public final class ReplicationMetrics {
  private static final double MS_PER_SECOND = 1000;

  private static final int MAX_LABEL_CHARS = 255;
  private static final int KEPT_CODE_POINTS = 100;
  private static final Pattern SHORTENED = Pattern.compile("\\.{3}[0-9a-f]{64}$");

  private ReplicationMetrics() {}

  public static void addTo(Scrape scrape, ReplicationSnapshot snapshot) {
    for (ReplicaStatus replica : snapshot.replicas()) {
      Labels labels = labels(replica.topic(), replica.partition());
      scrape.gauge("tidemark_partition_high_watermark", labels, replica.highWatermark());
      scrape.gauge("tidemark_partition_leader_epoch", labels, replica.leaderEpoch());
      if (replica.leader() != null) {
        scrape.gauge("tidemark_partition_recent_elections", labels, replica.recentElections());
        scrape.gauge(
            "kafka_cluster_partition_laststableoffsetlag",
            labels,
            replica.highWatermark() - replica.lastStableOffset());
        addLeader(scrape, labels, replica.leader());
      }
      RemoteStatus remote = replica.remote();
      if (remote != null) {
        scrape.gauge("tidemark_partition_local_start_offset", labels, replica.logStartOffset());
        scrape.gauge("tidemark_remote_unreadable", labels, remote.hasUnreadableObject() ? 1 : 0);
      }
      if (replica.mirror() != null) {
        addMirror(scrape, labels, replica.highWatermark(), replica.mirror());
      }
    }
    for (SyncStatus sync : snapshot.links()) {
      Labels labels = Labels.of("link", sync.link());
      scrape.gauge("tidemark_link_sync_problems", labels, sync.problems().size());
      if (sync.offsetsAgeMs() >= 0) {
        scrape.gauge(
            "tidemark_link_offsets_age_seconds", labels, sync.offsetsAgeMs() / MS_PER_SECOND);
      }
    }
    if (!snapshot.groups().isEmpty()) {
      addGroups(scrape, snapshot);
    }
    addTiering(scrape, snapshot);
  }

  /** As in Kafka, a broker reports each topic's totals over the partitions that it leads. */
  private static void addTiering(Scrape scrape, ReplicationSnapshot snapshot) {
    RemoteUsage.byTopic(List.of(snapshot))
        .forEach((topic, usage) -> {
          Labels labels = Labels.of("topic", topic);
          scrape.gauge(
              "kafka_server_brokertopicmetrics_remotelogsizebytes", labels, usage.remoteBytes());
          scrape.gauge(
              "kafka_server_brokertopicmetrics_remotecopylagbytes", labels, usage.lagBytes());
          scrape.gauge(
              "tidemark_remote_upload_overdue_seconds", labels, usage.overdueMs() / MS_PER_SECOND);
        });
    BucketStatus bucket = snapshot.bucket();
    if (bucket != null && bucket.state() != BucketStatus.State.UNUSED) {
      scrape.gauge("tidemark_remote_store_state", Labels.of("state", bucket.state().word()), 1);
    }
  }

  private static void addMirror(
      Scrape scrape, Labels partition, long highWatermark, MirrorStatus mirror) {
    Labels labels = partition.add("link", mirror.link());
    scrape.gauge("tidemark_link_copying", labels, mirror.problem() == null ? 1 : 0);
    if (mirror.sourceHighWatermark() >= 0) {
      scrape.gauge(
          "tidemark_link_lag_offsets",
          labels,
          Math.max(0, mirror.sourceHighWatermark() - highWatermark));
    }
    if (mirror.lagMs() >= 0) {
      scrape.gauge("tidemark_link_lag_seconds", labels, mirror.lagMs() / MS_PER_SECOND);
    }
  }

  private static void addLeader(Scrape scrape, Labels labels, LeaderStatus leader) {
    scrape.gauge("kafka_cluster_partition_insyncreplicascount", labels, leader.isr().size());
    scrape.gauge("kafka_cluster_partition_replicascount", labels, leader.replicationFactor());
    scrape.gauge(
        "tidemark_partition_write_bytes_per_second", labels, leader.writeRate().bytesPerSecond());
    scrape.gauge("tidemark_partition_stalled_seconds", labels, leader.stalledMs() / MS_PER_SECOND);
    for (FollowerStatus follower : leader.followers()) {
      Labels own = labels.add("follower", String.valueOf(follower.brokerId()));
      scrape.gauge("tidemark_follower_lag_offsets", own, follower.lagOffsets());
      scrape.gauge("tidemark_follower_lag_bytes", own, follower.lagBytes());
      scrape.gauge("tidemark_follower_lag_seconds", own, follower.lagMs() / MS_PER_SECOND);
      scrape.gauge(
          "tidemark_follower_apply_bytes_per_second", own, follower.applyRate().bytesPerSecond());
      scrape.gauge(
          "tidemark_follower_last_fetch_age_seconds",
          own,
          follower.lastFetchAgeMs() / MS_PER_SECOND);
    }
  }

  /**
   * Adds the groups' committed offsets and lag. Lag is reported only for partitions that this
   * broker hosts, because a scrape calls no other broker.
   */
  private static void addGroups(Scrape scrape, ReplicationSnapshot snapshot) {
    Map<TopicPartition, Long> highWatermarks = new HashMap<>();
    snapshot
        .replicas()
        .forEach(one -> highWatermarks.put(one.topicPartition(), one.highWatermark()));
    for (GroupStatus group : snapshot.groups()) {
      String groupLabel = shorten(group.groupId());
      for (GroupStatus.Offset committed : group.offsets()) {
        Labels labels = labels(committed.topic(), committed.partition()).add("group", groupLabel);
        if (committed.shareLag() >= 0) {
          scrape.gauge("tidemark_share_group_lag_offsets", labels, committed.shareLag());
          continue;
        }
        scrape.gauge("tidemark_group_committed_offset", labels, committed.offset());
        Long end = highWatermarks.get(new TopicPartition(committed.topic(), committed.partition()));
        if (end != null) {
          scrape.gauge("tidemark_group_lag_offsets", labels, Math.max(0, end - committed.offset()));
        }
      }
    }
  }

  /** Adds this node's view of the metadata quorum. */
  public static void addQuorum(Scrape scrape, QuorumMetrics quorum) {
    scrape.gauge(
        "kafka_server_raftmetrics_current_state", List.of("current_state", quorum.state()), 1);
    quorum
        .raft()
        .forEach((name, value) ->
            scrape.gauge(
                "kafka_server_raftmetrics_" + name.replace('-', '_'),
                Labels.EMPTY,
                value.doubleValue()));
    quorum
        .channel()
        .forEach((name, value) ->
            scrape.counter(
                "kafka_server_raftchannelmetrics_" + name.replace('-', '_'), List.of(), value));
  }

  /**
   * Adds each node's lag behind the end of the metadata log. Only the active controller has this
   * data.
   */
  public static void addQuorumLag(Scrape scrape, DescribeQuorumResponseData.PartitionData quorum) {
    long end =
        quorum.currentVoters().stream()
            .mapToLong(DescribeQuorumResponseData.ReplicaState::logEndOffset)
            .max()
            .orElse(0);
    Map.of("voter", quorum.currentVoters(), "observer", quorum.observers())
        .forEach((role, nodes) -> {
          // After a disk replacement, a node is listed once per directory id.
          Map<Integer, Long> ends = new HashMap<>();
          nodes.forEach(
              node -> ends.merge(node.replicaId(), Math.max(0, node.logEndOffset()), Math::max));
          ends.forEach((id, offset) ->
              scrape.gauge(
                  "tidemark_quorum_lag_offsets",
                  List.of("node", id.toString(), "role", role),
                  Math.max(0, end - offset)));
        });
  }

  /**
   * Shortens a long id, because each sample repeats its labels. The digest distinguishes ids with
   * the same prefix.
   */
  static String shorten(String id) {
    // An id that already looks shortened is shortened too, so that two different ids never get the
    // same label.
    if (id.length() <= MAX_LABEL_CHARS && !SHORTENED.matcher(id).find()) {
      return id;
    }
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(id.getBytes(StandardCharsets.UTF_8));
      return id.substring(
              0,
              id.offsetByCodePoints(
                  0, Math.min(KEPT_CODE_POINTS, id.codePointCount(0, id.length()))))
          + "..."
          + HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JVM has SHA-256", e);
    }
  }

  private static Labels labels(String topic, int partition) {
    return Labels.of("partition", String.valueOf(partition), "topic", topic);
  }
}

package dev.tidemark.monitor;

import dev.tidemark.group.GroupStatus;
import dev.tidemark.healing.HealingStatus;
import dev.tidemark.link.SyncStatus;
import dev.tidemark.maintenance.OverdueRemoval;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.scrub.DamagedRange;
import dev.tidemark.share.StuckRecords;
import dev.tidemark.tier.BucketStatus;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One broker's view of replication. The component names, including those of the nested records, are
 * part of the wire format.
 *
 * @param timestampMs the broker's wall clock
 * @param serving whether the broker holds its lease; if not, other brokers may already lead its
 *     partitions
 * @param summary the totals of all partitions that the broker leads, regardless of the query
 * @param replicas the requested replicas that are online here, by topic and partition
 * @param hasMore whether further replicas follow those listed
 * @param events the latest events, oldest first
 * @param groups the groups that the broker coordinates, if requested
 * @param damage the damage that the broker's scrubber has found and not repaired
 * @param differences the differences found between replicas of the partitions that the broker leads
 * @param failures for each shard, the first internal error from which it has not recovered
 * @param links the links whose topics and offsets this broker copies
 * @param clockSkewMs how far the wall clock is ahead of the other nodes', if that is more than
 *     allowed; otherwise 0
 * @param unconfirmed the partitions, as {@code topic-index}, that the broker leads with neither a
 *     lease nor a recent replica round; null if it uses no rounds
 * @param healing null unless healing is enabled and this broker does it
 * @param overdue the removals that have been due for longest
 * @param bucket null from a release without tiered storage
 * @param stuck the records that share groups cannot finish, in partitions that the broker leads
 */
public record ReplicationSnapshot(
    int brokerId,
    long timestampMs,
    boolean serving,
    LeaderSummary summary,
    List<ReplicaStatus> replicas,
    boolean hasMore,
    List<ReplicationEvent> events,
    List<GroupStatus> groups,
    List<DamagedRange> damage,
    List<ReplicaDifference> differences,
    List<String> failures,
    List<SyncStatus> links,
    long clockSkewMs,
    List<DiskTrend> disks,
    @Nullable SortedSet<String> unconfirmed,
    @Nullable HealingStatus healing,
    List<OverdueRemoval> overdue,
    @Nullable BucketStatus bucket,
    List<StuckRecords> stuck) {

  public ReplicationSnapshot {
    // Earlier releases do not send these fields.
    differences = Objects.requireNonNullElse(differences, List.of());
    failures = Objects.requireNonNullElse(failures, List.of());
    links = Objects.requireNonNullElse(links, List.of());
    overdue = Objects.requireNonNullElse(overdue, List.of());
    disks = Objects.requireNonNullElse(disks, List.of());
    stuck = Objects.requireNonNullElse(stuck, List.of());
  }

  /** Returns whether the broker serves a partition that it leads. */
  public boolean serves(TopicPartition led) {
    return serving || (unconfirmed != null && !unconfirmed.contains(led.toString()));
  }

  /** Returns this snapshot with the replicas of all its pages. */
  public ReplicationSnapshot withReplicas(List<ReplicaStatus> all) {
    return new ReplicationSnapshot(
        brokerId,
        timestampMs,
        serving,
        summary,
        all,
        false,
        events,
        groups,
        damage,
        differences,
        failures,
        links,
        clockSkewMs,
        disks,
        unconfirmed,
        healing,
        overdue,
        bucket,
        stuck);
  }
}

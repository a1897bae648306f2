package dev.tidemark.replica;

import dev.tidemark.log.common.LogRead;
import dev.tidemark.replica.isr.ReplicaProgress;
import dev.tidemark.replica.stats.CommitTimer;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.replica.stats.RateMeter;
import dev.tidemark.replica.stats.Throughput;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The measurements of one leader epoch. They cost constant work per batch and affect no decision.
 */
final class LeaderMeters {
  private static final long NANOS_PER_MS = 1_000_000;

  private final PartitionLeader leader;
  private final long epochStartMs;
  private long waitingSinceMs;
  private @Nullable RateMeter written;
  private @Nullable CommitTimer commits;

  LeaderMeters(PartitionLeader leader, long epochStartMs) {
    this.leader = leader;
    this.epochStartMs = epochStartMs;
    this.waitingSinceMs = epochStartMs;
  }

  long epochStartMs() {
    return epochStartMs;
  }

  void onAppended(long endOffsetBefore, int bytes) {
    long nowNs = leader.context().clock().monotonicNs();
    long nowMs = nowNs / NANOS_PER_MS;
    long endOffset = leader.log().logEndOffset();
    if (written == null || commits == null) {
      written = new RateMeter(epochStartMs);
      commits = new CommitTimer();
    }
    written.add(endOffset - endOffsetBefore, bytes, nowMs);
    if (leader.highWatermark() >= endOffsetBefore) {
      waitingSinceMs = nowMs;
    }
    // Batches that commit immediately are not timed, since they would dominate the broker's commit
    // latency quantiles.
    if (!leader.isSingleReplica() || leader.syncsBeforeAcknowledging()) {
      commits.onAppended(endOffset, nowNs);
    }
  }

  void onHighWatermark() {
    long nowNs = leader.context().clock().monotonicNs();
    waitingSinceMs = nowNs / NANOS_PER_MS;
    if (commits != null) {
      commits.onHighWatermark(leader.highWatermark(), nowNs, leader.events());
    }
  }

  ReplicaFetchResponse onRead(@Nullable ReplicaProgress follower, ReplicaFetchResponse response) {
    LogRead read = response.read();
    if (follower != null && read != null && !read.isEmpty()) {
      follower.meter().onSent(read);
    }
    return response;
  }

  LeaderStatus status(IsrState isrState) {
    long nowMs = leader.context().clock().monotonicMs();
    Throughput writeRate = written == null ? Throughput.ZERO : written.read(nowMs);
    List<FollowerStatus> followers = new ArrayList<>(isrState.replicas().size());
    for (int brokerId : isrState.replicas()) {
      ReplicaProgress progress = isrState.progressOf(brokerId);
      if (progress != null) {
        followers.add(status(progress, writeRate.totalBytes(), nowMs));
      }
    }
    return new LeaderStatus(
        isrState.committed(),
        isrState.replicationFactor(),
        leader.isUnderMinIsr(),
        writeRate,
        commits == null || writeRate.recordsPerSecond() == 0 ? 0 : commits.averageMs(),
        leader.highWatermark() < leader.log().logEndOffset() ? nowMs - waitingSinceMs : 0,
        followers);
  }

  private FollowerStatus status(ReplicaProgress follower, long writtenBytes, long nowMs) {
    long offset =
        follower.endOffset() == ReplicaProgress.UNKNOWN
            ? leader.epochStartOffset()
            : follower.endOffset();
    long lag = Math.max(0, leader.log().logEndOffset() - offset);
    long lastFetchMs = leader.lastFetchMs(follower.brokerId());
    return new FollowerStatus(
        follower.brokerId(),
        leader.inSyncReplicas().contains(follower.brokerId()),
        follower.endOffset(),
        lag,
        lag == 0 ? 0 : follower.meter().bytesFrom(leader.log(), offset, writtenBytes),
        lag == 0 ? 0 : nowMs - Math.max(epochStartMs, follower.lastCaughtUpMs()),
        follower.meter().applyRate(nowMs),
        nowMs - (lastFetchMs == Long.MIN_VALUE ? epochStartMs : lastFetchMs));
  }
}

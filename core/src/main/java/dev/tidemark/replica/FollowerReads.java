package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.ReplicaProgress;
import java.io.IOException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates followers' Fetch requests and reads the leader's log for them. Changes no state. */
final class FollowerReads {
  private static final Logger LOG = LoggerFactory.getLogger(FollowerReads.class);

  private final PartitionLeader leader;
  private final IsrState isrState;

  FollowerReads(PartitionLeader leader, IsrState isrState) {
    this.leader = leader;
    this.isrState = isrState;
  }

  ReplicaFetchResponse read(FollowerFetch fetch) throws IOException {
    Errors error = validate(fetch);
    if (error != Errors.NONE) {
      return ReplicaFetchResponse.rejected(error);
    }
    try {
      EpochEnd diverging = Divergence.of(leader, fetch);
      if (diverging != null) {
        Probe.FETCH_DIVERGES.reached();
        return response(diverging, null, AnnouncedRange.NONE, null, null);
      }
      long end = leader.log().logEndOffset();
      PurgeNotice notice = purgeNotice(fetch);
      CompactionNotice compaction = leader.compaction().noticeFor(fetch);
      if (mayBeEmpty(fetch) && (fetch.maxBytes() > 0 || fetch.atLeastOneBatch())) {
        leader.log().lookups().checkBaseOffset(fetch.fetchOffset());
      }
      LogRead read =
          leader.log().read(fetch.fetchOffset(), fetch.maxBytes(), fetch.atLeastOneBatch(), end);
      return response(null, read, AnnouncedRange.of(leader, fetch, read), notice, compaction);
    } catch (LogOffsetOutOfRangeException e) {
      Probe.FETCH_OUT_OF_RANGE.reached();
      return ReplicaFetchResponse.rejected(Errors.OFFSET_OUT_OF_RANGE, divergingOutside(fetch));
    }
  }

  /**
   * Whether the follower's log may be empty. An empty log accepts a first batch that starts below
   * its end offset, as needed after DeleteRecords, so it would not notice a base offset that is too
   * low.
   */
  private static boolean mayBeEmpty(FollowerFetch fetch) {
    return fetch.lastFetchedEpoch() < 0 || fetch.fetchOffset() <= fetch.logStartOffset();
  }

  private @Nullable PurgeNotice purgeNotice(FollowerFetch fetch) throws IOException {
    // Only committed records are compacted, so the mark is irrelevant to a follower that keeps up.
    if (fetch.fetchOffset() >= Math.max(leader.highWatermark(), leader.epochStartOffset())) {
      return null;
    }
    PurgeMark mark = leader.marks().purgeMark();
    return fetch.fetchOffset() < mark.endOffset()
        ? new PurgeNotice(mark, isrState.isCounted(fetch.replicaId()))
        : null;
  }

  long lowestFetchOffset() {
    long sinceMs = leader.context().clock().monotonicMs() - leader.context().lag().timeMaxMs();
    long lowest = leader.log().logEndOffset();
    for (int brokerId : isrState.replicas()) {
      long endOffset = leader.followerEndOffset(brokerId);
      if (endOffset >= 0
          && leader.context().brokers().isAlive(brokerId)
          && leader.lastFetchMs(brokerId) >= sinceMs) {
        lowest = Math.min(lowest, endOffset);
      }
    }
    return lowest;
  }

  @Nullable EpochEnd divergingOutside(FollowerFetch fetch) {
    return Divergence.ofAnyOffset(leader, fetch.fetchOffset(), fetch.lastFetchedEpoch());
  }

  /**
   * Whether a delayed request could match this log although its follower has since removed the
   * records. Leader epochs do not always reveal that: a mirror copies truncated records again with
   * their old epochs, an empty follower has no epoch, and a repair discards records that match.
   */
  boolean mayPredateTruncation(FollowerFetch fetch) {
    ReplicaProgress follower = isrState.progressOf(fetch.replicaId());
    return follower != null
        && follower.mayHaveTruncated()
        && fetch.fetchOffset() > follower.endOffset()
        && fetch.fetchOffset() >= leader.log().logStartOffset()
        && divergingOutside(fetch) == null;
  }

  Errors validate(FollowerFetch fetch) {
    Errors wrongEpoch = leader.checkEpoch(fetch.leaderEpoch());
    if (wrongEpoch != Errors.NONE) {
      return wrongEpoch;
    }
    ReplicaProgress follower = isrState.progressOf(fetch.replicaId());
    if (follower == null) {
      // The follower has newer metadata than this broker, and will retry.
      return Errors.UNKNOWN_LEADER_EPOCH;
    }
    // A broker epoch that matches the registration is accepted even if an earlier Fetch had a
    // higher one, since a request can claim any epoch.
    if (fetch.brokerEpoch() < follower.brokerEpoch()
        && !leader.context().brokers().isEligible(fetch.replicaId(), fetch.brokerEpoch())) {
      Probe.FETCH_OF_EARLIER_RUN.reached();
      LOG.info(
          "[Partition {}] Rejected a Fetch with a stale broker epoch: {}",
          leader.log().id(),
          fetch);
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    return ReversedLog.mustWait(leader, fetch) ? Errors.OFFSET_NOT_AVAILABLE : Errors.NONE;
  }

  private ReplicaFetchResponse response(
      @Nullable EpochEnd diverging,
      @Nullable LogRead read,
      AnnouncedRange range,
      @Nullable PurgeNotice notice,
      @Nullable CompactionNotice compaction) {
    return new ReplicaFetchResponse(
        Errors.NONE,
        leader.highWatermark(),
        leader.log().logStartOffset(),
        leader.log().logEndOffset(),
        diverging,
        read,
        range,
        notice,
        compaction);
  }
}

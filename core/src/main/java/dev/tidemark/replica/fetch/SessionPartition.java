package dev.tidemark.replica.fetch;

import dev.tidemark.env.Probe;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.CompactionNotice;
import dev.tidemark.replica.LeaderObserver;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.ReplicaFetchResponse;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.ReplicaRounds;
import java.io.IOException;
import java.util.function.LongUnaryOperator;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A partition in a follower's fetch session at the leader: its latest request, and the state last
 * sent to the follower.
 */
final class SessionPartition implements LeaderObserver {
  private static final Logger LOG = LoggerFactory.getLogger(SessionPartition.class);

  /** The session that sends the partition's responses. */
  interface Owner {
    /** The partition has a change that must be sent immediately. */
    void onPartitionChanged(SessionPartition partition);

    /** The partition has a change that can wait to be sent with others. */
    void onMinorChange(SessionPartition partition);

    /** The session's next request must {@linkplain #confirm confirm} the partition's position. */
    void onUnconfirmed(SessionPartition partition);

    /** The round that the session's latest request has confirmed. */
    long confirmedRound();
  }

  /** Consecutive records that are in flight, after which the next read starts. */
  static final class ReadAhead {
    private long endOffset;
  }

  /**
   * The partition's records in one response.
   *
   * @param caughtUpMs when they were the end of the log, or {@link Long#MIN_VALUE}
   */
  record SentRecords(SessionPartition partition, ReadAhead run, long endOffset, long caughtUpMs) {}

  final PartitionKey key;
  private final LedPartitions source;
  private final Owner owner;
  private @Nullable PartitionLeader leader;
  private FollowerFetch request;
  private @Nullable ReadAhead ahead;
  private long sentHighWatermark;
  private long sentLogStartOffset;
  private CompactionMark sentMark = CompactionMark.NONE;
  private int sentError;
  private boolean sentFinalEnd;
  private boolean isRecorded;
  private boolean isFromFullFetch;
  private boolean isUnconfirmed;
  private boolean responseRequested;
  private boolean loading;
  private int loads;

  /** Whether the partition is in the session's queue of changed partitions. */
  boolean queued;

  /** Whether the partition's records are waiting for the quota. */
  boolean throttled;

  /** Whether the follower accepts further records while some are in flight. */
  boolean mayReadAhead;

  SessionPartition(PartitionKey key, FollowerFetch request, LedPartitions source, Owner owner) {
    this.key = key;
    this.request = request;
    this.source = source;
    this.owner = owner;
  }

  /**
   * Applies a new request for the partition. It resets the state last sent, because a follower that
   * has seen a new epoch may have discarded an earlier error or high watermark.
   */
  void onRequest(FollowerFetch newRequest, boolean isFullFetch) {
    if (newRequest.leaderEpoch() != request.leaderEpoch()) {
      ahead = null;
    }
    request = newRequest;
    isFromFullFetch = isFullFetch;
    isUnconfirmed = false;
    loads = 0;
    sentError = Errors.NONE.code();
    sentHighWatermark = newRequest.highWatermark();
    sentLogStartOffset = newRequest.logStartOffset();
    sentMark = newRequest.mark();
    isRecorded = false;
  }

  /**
   * Passes the latest request to the leader, once. Call this in the same event that reads the
   * partition: if the leader ignores the request, that read must report the error, or the follower
   * would never repeat the request.
   */
  void recordRequest() {
    if (!isRecorded) {
      isRecorded = true;
      attach();
      if (leader == null) {
        return;
      }
      // Only a full Fetch can arrive after its follower has given up on it, and still be accepted.
      isUnconfirmed = isFromFullFetch && leader.mayPredateTruncation(request);
      if (isUnconfirmed) {
        owner.onUnconfirmed(this);
      } else {
        leader.recordFetch(request);
      }
    }
  }

  boolean isUnconfirmed() {
    return isUnconfirmed;
  }

  /** The follower has continued the session, so the position of its full Fetch was current. */
  void confirm() {
    isFromFullFetch = false;
    isUnconfirmed = false;
    isRecorded = false;
  }

  private void attach() {
    PartitionLeader current = source.find(key.topicId(), key.partition());
    if (current != leader) {
      detach();
      leader = current;
      loading = false; // stop waiting for the previous log's prefetch, whose disk may hang
      sentFinalEnd = false;
      if (current != null) {
        current.addObserver(this);
      }
    }
  }

  /** Stops observing the leader. */
  void detach() {
    detach(LongUnaryOperator.identity());
  }

  void onSessionEnded() {
    detach(ReplicaRounds::afterSessionEnd);
  }

  private void detach(LongUnaryOperator keptRound) {
    ahead = null;
    if (leader != null) {
      long round = confirmedRound(request.replicaId(), leader.leaderEpoch());
      leader.onRoundConfirmed(request.replicaId(), keptRound.applyAsLong(round));
      leader.removeObserver(this);
      leader = null;
    }
  }

  @Override
  public void onLogEnd(PartitionLeader partition) {
    owner.onPartitionChanged(this);
  }

  @Override
  public void onHighWatermark(PartitionLeader partition) {
    if (partition.highWatermark() != sentHighWatermark) {
      owner.onMinorChange(this);
    }
  }

  @Override
  public void onLowWatermark(PartitionLeader partition) {
    if (throttled && isInSync(partition)) {
      owner.onPartitionChanged(this); // the follower has joined the ISR, which is never throttled
    }
    if (partition.log().logStartOffset() != sentLogStartOffset
        || !partition.log().manifest().loaded().compaction().mark().equals(sentMark)) {
      owner.onMinorChange(this);
    }
  }

  @Override
  public void onLeadershipChanged(PartitionLeader partition) {
    owner.onPartitionChanged(this);
  }

  @Override
  public void onResponseRequested(int followerId) {
    if (followerId == request.replicaId()) {
      responseRequested = true;
      owner.onPartitionChanged(this);
    }
  }

  @Override
  public long confirmedRound(int followerId, int leaderEpoch) {
    return followerId == request.replicaId() && leaderEpoch == request.leaderEpoch()
        ? owner.confirmedRound()
        : ReplicaRounds.NONE;
  }

  private boolean isInSync(PartitionLeader partition) {
    return partition.inSyncReplicas().contains(request.replicaId());
  }

  // --- overlapping requests ---

  /** Makes the next read start after these records, and returns what confirms them. */
  SentRecords readAheadOf(PartitionData data, long nowMs) {
    ReadAhead run = ahead == null ? new ReadAhead() : ahead;
    if (ahead != null) {
      Probe.FETCH_READS_AHEAD.reached();
    }
    run.endOffset = ReplicaFetchFields.rangeIn(data).endOffset();
    ahead = run;
    loads = 0;
    boolean isLogEnd = !PrivateField.RECORDS_END.isIn(data);
    return new SentRecords(this, run, run.endOffset, isLogEnd ? nowMs : Long.MIN_VALUE);
  }

  /**
   * Call after applying the request that confirms the records. If the follower has not appended
   * them, it also drops the later ones, so reads start at its fetch offset again.
   */
  void onReceived(SentRecords records) {
    if (records.run != ahead || leader == null) {
      return;
    }
    boolean isAppended = request.fetchOffset() >= records.endOffset;
    if (isAppended) {
      leader.onCaughtUp(request, records.caughtUpMs);
    } else {
      Probe.READ_AHEAD_REWOUND.reached();
    }
    if (!isAppended || records.endOffset == records.run.endOffset) {
      ahead = null;
      onRequest(request, false); // a dropped response may have had an error or a high watermark
      owner.onPartitionChanged(this);
    }
  }

  boolean hasRecordsInFlight() {
    return ahead != null;
  }

  private long readOffset() {
    return ahead == null ? request.fetchOffset() : ahead.endOffset;
  }

  private FollowerFetch readPosition(PartitionLeader from) {
    return ahead == null
        ? request
        : request.at(ahead.endOffset, from.log().epochs().epochForOffset(ahead.endOffset - 1));
  }

  // --- responses ---

  /** Whether the partition's bytes count against the leader throttle. */
  boolean isThrottledBy(ReplicationThrottle throttle) {
    return leader != null && throttle.isThrottled(leader.log().id());
  }

  /** Whether the records must wait while the quota is exceeded. An in-sync follower never waits. */
  boolean mustWaitFor(ReplicationThrottle throttle) {
    attach();
    return leader != null && throttle.isThrottled(leader.log().id()) && !isInSync(leader);
  }

  /** Whether the records can be read without waiting for the disk. If not, plans their loading. */
  Prefetch.Ready plan(Prefetch prefetch) {
    attach();
    if (ahead != null && !mayReadAhead) {
      return Prefetch.Ready.LATER;
    }
    if (leader == null || loads >= Prefetch.MAX_ROUNDS) {
      return Prefetch.Ready.NOW;
    }
    if (loading) {
      prefetch.reserve(request.maxBytes());
      return Prefetch.Ready.LATER;
    }
    Prefetch.Ready ready =
        prefetch.add(leader.log(), readOffset(), request.maxBytes(), Long.MAX_VALUE);
    loading = ready == Prefetch.Ready.WHEN_LOADED;
    return ready;
  }

  void onLoaded() {
    loading = false;
    loads++;
    owner.onPartitionChanged(this);
  }

  /**
   * Reads the partition's current response. The caller must send or {@linkplain #release release}
   * it.
   */
  PartitionData read(int maxBytes, boolean atLeastOneBatch) {
    attach();
    if (leader == null) {
      return errorResponse(source.missing(key.topicId(), key.partition(), request.leaderEpoch()));
    }
    FollowerFetch position = readPosition(leader).limitedTo(maxBytes, atLeastOneBatch);
    PartitionData data = read(leader, position);
    if (ahead != null) {
      ReplicaFetchFields.addReadPosition(data, position);
    }
    return data;
  }

  private PartitionData read(PartitionLeader from, FollowerFetch position) {
    try {
      ReplicaFetchResponse response = from.read(position);
      PartitionData data = toData(response);
      if (data.errorCode() == Errors.NONE.code()) {
        addFlags(data, from, position);
        ReplicaFetchFields.addTo(data, response);
      }
      return data;
    } catch (IOException e) {
      LOG.warn(
          "Read of {} at {} failed: {}", from.log().id(), position.fetchOffset(), e.getMessage());
      return errorResponse(Errors.KAFKA_STORAGE_ERROR);
    }
  }

  private void addFlags(PartitionData data, PartitionLeader from, FollowerFetch position) {
    long start = from.log().logStartOffset();
    if (position.fetchOffset() == start
        && position.lastFetchedEpoch() >= 0
        && from.log().epochs().epochForOffset(start - 1) >= 0) {
      PrivateField.EPOCH_VERIFIED.putFlag(data);
    }
    // Records in flight may make the follower drop this response, which would count as received.
    if (from.isDraining() && ahead == null) {
      PrivateField.FINAL_END.putFlag(data);
    }
  }

  /** The follower has received the response that marked the log end offset as final. */
  void onFinalEndReceived() {
    if (leader != null && leader.isDraining()) {
      leader.drain().onFinalEndReceived(request.replicaId());
    }
  }

  private PartitionData errorResponse(Errors error) {
    return FetchResponse.partitionResponse(key.partition(), error).setAbortedTransactions(null);
  }

  private PartitionData toData(ReplicaFetchResponse response) {
    if (response.error() != Errors.NONE) {
      return withDivergence(errorResponse(response.error()), response);
    }
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(key.partition())
            .setHighWatermark(response.highWatermark())
            .setLastStableOffset(FetchResponse.INVALID_LAST_STABLE_OFFSET)
            .setLogStartOffset(response.logStartOffset())
            .setAbortedTransactions(null)
            .setRecords(ReceivedRequest.NO_RECORDS);
    if (response.read() != null && response.read().slice() != null) {
      data.setRecords(new FileRecords(response.read().slice()));
    }
    PrivateField.LOG_END_OFFSET.putLong(data, response.logEndOffset());
    return withDivergence(data, response);
  }

  private static PartitionData withDivergence(PartitionData data, ReplicaFetchResponse response) {
    EpochEnd diverging = response.diverging();
    return diverging == null
        ? data
        : data.setDivergingEpoch(
            new EpochEndOffset()
                .setEpoch(diverging.epoch())
                .setEndOffset(diverging.endOffsetExclusive()));
  }

  /** Whether the response must be sent immediately, as for records, a new error or a divergence. */
  boolean isUrgent(PartitionData data) {
    return FetchResponse.recordsSize(data) > 0
        || responseRequested
        || isUnconfirmed
        || data.errorCode() != sentError
        || (!sentFinalEnd && PrivateField.FINAL_END.isIn(data))
        || FetchResponse.isDivergingEpoch(data);
  }

  /**
   * Whether the response has a high watermark, log start offset or compaction mark that has not
   * been sent yet.
   */
  boolean hasMinorChange(PartitionData data) {
    return data.errorCode() == Errors.NONE.code()
        && (data.highWatermark() != sentHighWatermark
            || data.logStartOffset() != sentLogStartOffset
            || !markIn(data).equals(sentMark));
  }

  private CompactionMark markIn(PartitionData data) {
    CompactionNotice notice = ReplicaFetchFields.compactionNoticeIn(data);
    return notice == null ? sentMark : notice.leader().mark();
  }

  /** Records the state that is being sent to the follower. */
  void markSent(PartitionData data) {
    responseRequested = false;
    sentError = data.errorCode();
    sentFinalEnd = PrivateField.FINAL_END.isIn(data);
    if (data.errorCode() == Errors.NONE.code()) {
      sentHighWatermark = data.highWatermark();
      sentLogStartOffset = data.logStartOffset();
      sentMark = markIn(data);
    }
  }

  /** Whether {@code data} has no records although the log has some beyond those in flight. */
  boolean hasUnsentRecords(PartitionData data) {
    return leader != null
        && data.errorCode() == Errors.NONE.code()
        && !FetchResponse.isDivergingEpoch(data)
        && FetchResponse.recordsSize(data) == 0
        && leader.log().logEndOffset() > readOffset();
  }

  static void release(PartitionData data) {
    if (data.records() instanceof FileRecords records) {
      records.release();
    }
  }
}

package dev.tidemark.replica.fetch;

import dev.tidemark.log.EpochEnd;
import dev.tidemark.log.Prefetch;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.replica.FollowerAnswer;
import dev.tidemark.replica.FollowerFetch;
import dev.tidemark.replica.LeaderObserver;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A partition in a follower's fetch session at the leader: its latest request, and the state last sent to the follower. */
final class ServedPartition implements LeaderObserver {
  private static final Logger LOG = LoggerFactory.getLogger(ServedPartition.class);

  /** The session that sends the partition's responses. */
  interface Owner {
    /** The partition has a change that must be sent immediately. */
    void onNews(ServedPartition partition);

    /** The partition has a change that can wait to be sent with others. */
    void onMinorNews(ServedPartition partition);
  }

  final PartitionKey key;
  private final LedPartitions source;
  private final Owner owner;
  private @Nullable PartitionLeader leader;
  private FollowerFetch asked;
  private long toldHighWatermark;
  private long toldLogStartOffset;
  private int toldError;
  private boolean sentFinalEnd;
  private boolean responseRequested;
  private boolean loading;
  private int loads;

  /** Whether the partition is in the session's queue of changed partitions. */
  boolean queued;

  /** Whether the partition's records are waiting for the quota. */
  boolean withheld;

  ServedPartition(PartitionKey key, FollowerFetch asked, LedPartitions source, Owner owner) {
    this.key = key;
    this.asked = asked;
    this.source = source;
    this.owner = owner;
  }

  /** Applies a new request for the partition. It resets the state last sent, because a follower that has seen a new epoch may have discarded an earlier error or high watermark. */
  void ask(FollowerFetch question) {
    asked = question;
    loads = 0;
    toldError = Errors.NONE.code();
    toldHighWatermark = question.highWatermark();
    toldLogStartOffset = question.logStartOffset();
    attach();
    if (leader != null) {
      leader.note(question);
    }
  }

  private void attach() {
    PartitionLeader now = source.find(key.topicId(), key.partition());
    if (now != leader) {
      detach();
      leader = now;
      loading = false; // the earlier log's disk may hang
      sentFinalEnd = false;
      if (now != null) {
        now.addObserver(this);
      }
    }
  }

  /** Stops observing the leader. */
  void detach() {
    if (leader != null) {
      leader.removeObserver(this);
      leader = null;
    }
  }

  @Override
  public void onLogEnd(PartitionLeader partition) {
    owner.onNews(this);
  }

  @Override
  public void onHighWatermark(PartitionLeader partition) {
    if (partition.highWatermark() != toldHighWatermark) {
      owner.onMinorNews(this);
    }
  }

  @Override
  public void onLowWatermark(PartitionLeader partition) {
    if (withheld && isInSync(partition)) {
      owner.onNews(this); // the follower has joined the ISR, which is never throttled
    }
    if (partition.log().logStartOffset() != toldLogStartOffset) {
      owner.onMinorNews(this);
    }
  }

  @Override
  public void onLeadershipChanged(PartitionLeader partition) {
    owner.onNews(this);
  }

  @Override
  public void onResponseRequested(int followerId) {
    if (followerId == asked.replicaId()) {
      responseRequested = true;
      owner.onNews(this);
    }
  }

  private boolean isInSync(PartitionLeader partition) {
    return partition.inSyncReplicas().contains(asked.replicaId());
  }

  // --- responses ---

  /** Whether the partition's bytes count against the leader throttle. */
  boolean isUnder(ReplicationThrottle throttle) {
    return leader != null && throttle.covers(leader.log().id());
  }

  /** Whether the records must wait while the quota is exceeded. An in-sync follower never waits. */
  boolean waitsFor(ReplicationThrottle throttle) {
    attach();
    return leader != null && throttle.covers(leader.log().id()) && !isInSync(leader);
  }

  /** Whether the records can be read without waiting for the disk. If not, plans their loading. */
  Prefetch.Ready plan(Prefetch prefetch) {
    attach();
    if (leader == null || loads >= Prefetch.MAX_ROUNDS) {
      return Prefetch.Ready.NOW;
    }
    if (loading) {
      prefetch.reserve(asked.maxBytes());
      return Prefetch.Ready.LATER;
    }
    Prefetch.Ready ready =
        prefetch.add(leader.log(), asked.fetchOffset(), asked.maxBytes(), Long.MAX_VALUE);
    loading = ready == Prefetch.Ready.WHEN_LOADED;
    return ready;
  }

  void onLoaded() {
    loading = false;
    loads++;
    owner.onNews(this);
  }

  /** Reads the partition's current response. The caller must send or {@linkplain #release release} it. */
  PartitionData read(int maxBytes, boolean atLeastOneBatch) {
    attach();
    if (leader == null) {
      return refused(source.missing(key.topicId(), key.partition(), asked.leaderEpoch()));
    }
    try {
      FollowerAnswer response = leader.read(asked.within(maxBytes, atLeastOneBatch));
      PartitionData data = toData(response);
      if (data.errorCode() == Errors.NONE.code()) {
        addMarks(data, leader);
        ReplicaFetchFields.addTo(data, response);
      }
      return data;
    } catch (IOException e) {
      LOG.warn(
          "Read of {} at {} failed: {}", leader.log().id(), asked.fetchOffset(), e.getMessage());
      return refused(Errors.KAFKA_STORAGE_ERROR);
    }
  }

  private void addMarks(PartitionData data, PartitionLeader from) {
    long start = from.log().logStartOffset();
    if (asked.fetchOffset() == start
        && asked.lastFetchedEpoch() >= 0
        && from.log().epochForOffset(start - 1) >= 0) {
      FetchedPartitionData.markEpochVerified(data);
    }
    if (from.isDraining()) {
      FetchedPartitionData.markFinalEnd(data);
    }
  }

  /** The follower has received the response that marked the log end offset as final. */
  void onFinalEndReceived() {
    if (leader != null && leader.isDraining()) {
      leader.drain().onFinalEndReceived(asked.replicaId());
    }
  }

  private PartitionData refused(Errors error) {
    return FetchResponse.partitionResponse(key.partition(), error).setAbortedTransactions(null);
  }

  private PartitionData toData(FollowerAnswer answer) {
    if (answer.error() != Errors.NONE) {
      return withDivergence(refused(answer.error()), answer);
    }
    PartitionData data =
        new PartitionData()
            .setPartitionIndex(key.partition())
            .setHighWatermark(answer.highWatermark())
            .setLastStableOffset(FetchResponse.INVALID_LAST_STABLE_OFFSET)
            .setLogStartOffset(answer.logStartOffset())
            .setAbortedTransactions(null)
            .setRecords(ReceivedRequest.NO_RECORDS);
    if (answer.read() != null && answer.read().slice() != null) {
      data.setRecords(new FileRecords(answer.read().slice()));
    }
    return FetchedPartitionData.withLogEndOffset(
        withDivergence(data, answer), answer.logEndOffset());
  }

  private static PartitionData withDivergence(PartitionData data, FollowerAnswer answer) {
    EpochEnd diverging = answer.diverging();
    return diverging == null
        ? data
        : data.setDivergingEpoch(
            new EpochEndOffset()
                .setEpoch(diverging.epoch())
                .setEndOffset(diverging.endOffsetExclusive()));
  }

  /** Whether the response must be sent immediately, as for records, a new error or a divergence. */
  boolean isNews(PartitionData data) {
    return FetchResponse.recordsSize(data) > 0
        || responseRequested
        || data.errorCode() != toldError
        || (!sentFinalEnd && FetchedPartitionData.isFinalEnd(data))
        || FetchResponse.isDivergingEpoch(data);
  }

  /** Whether the response has a high watermark or log start offset that has not been sent yet. */
  boolean isMinorNews(PartitionData data) {
    return data.errorCode() == Errors.NONE.code()
        && (data.highWatermark() != toldHighWatermark
            || data.logStartOffset() != toldLogStartOffset);
  }

  /** Records the state that is being sent to the follower. */
  void noteTold(PartitionData data) {
    responseRequested = false;
    toldError = data.errorCode();
    sentFinalEnd = FetchedPartitionData.isFinalEnd(data);
    if (data.errorCode() == Errors.NONE.code()) {
      toldHighWatermark = data.highWatermark();
      toldLogStartOffset = data.logStartOffset();
    }
  }

  /** Whether {@code data} has no records although the log has some beyond the fetch offset. */
  boolean hasMoreThan(PartitionData data) {
    return leader != null
        && data.errorCode() == Errors.NONE.code()
        && !FetchResponse.isDivergingEpoch(data)
        && FetchResponse.recordsSize(data) == 0
        && leader.log().logEndOffset() > asked.fetchOffset();
  }

  static void release(PartitionData data) {
    if (data.records() instanceof FileRecords records) {
      records.release();
    }
  }
}

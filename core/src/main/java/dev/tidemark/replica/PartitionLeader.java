package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.log.AppendOrigin;
import dev.tidemark.log.AppendResult;
import dev.tidemark.log.ClientBatch;
import dev.tidemark.log.EpochEnd;
import dev.tidemark.log.OffsetOutOfRange;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.RefusedAppend;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The leader of a partition: appends what clients send, learns from their fetches how far its
 * followers are, knows by that how far the log is committed, and tells those who wait for that.
 *
 * <p>The high watermark is the smallest end over the leader and those it waits for ({@link
 * InSyncSet#smallestEnd}), or what a {@link CommitQuorum} holds; within a leader epoch it never
 * goes back. It does not move while fewer replicas are in the committed ISR than {@code
 * min.insync.replicas} asks for: what is below it is then on at least so many.
 */
public final class PartitionLeader extends PartitionReplica {
  private static final List<Integer> NO_ISR = List.of();

  private final Acknowledgements waitingForCommit = new Acknowledgements();
  private final Acknowledgements waitingForSync = new Acknowledgements();
  private final InSyncSet inSync;
  private final LeaderLogStart logStart;
  private final LeaderObservers observers = new LeaderObservers();

  private @Nullable ElectionLoss loss;
  private @Nullable LeaderDrain drain;
  private LeaderMeters meters;
  private boolean keepsLaggards;
  private long epochStartMs;
  private long epochStartOffset;
  private int minInSyncReplicas;

  /**
   * Begins to lead.
   *
   * @param committed the metadata that made this broker the leader
   * @param knownHighWatermark what this replica knew as a follower, or the checkpoint's
   * @param minInSyncReplicas {@code min.insync.replicas} of the topic
   * @param before what this replica last heard of the leader before, if it was its follower
   */
  public PartitionLeader(
      ReplicaMarks marks,
      CommittedPartition committed,
      long knownHighWatermark,
      int minInSyncReplicas,
      @Nullable SeenLeader before,
      ReplicaContext context) {
    super(marks, committed.leaderEpoch(), knownHighWatermark, context);
    PartitionLog log = marks.log();
    this.minInSyncReplicas = minInSyncReplicas;
    this.inSync = new InSyncSet(log.id(), context, new InSyncOwner());
    this.logStart = new LeaderLogStart(log, inSync, context);
    beginEpoch(committed);
    if (before != null && before.leaderEpoch() < committed.leaderEpoch()) {
      loss = new ElectionLoss(before, committed.leaderEpoch(), epochStartOffset, context.clock());
    }
    if (syncsBeforeAcknowledging() && log.syncedEndOffset() < log.logEndOffset()) {
      startFlush();
    }
    advanceHighWatermark();
  }

  private final class InSyncOwner implements InSyncSet.Owner {
    @Override
    public void onInSyncSetChanged() {
      PartitionLeader.this.onInSyncSetChanged();
    }

    @Override
    public boolean compareBeforeJoining(FollowerProof follower) {
      return context().repairs().compareBeforeJoining(PartitionLeader.this, follower);
    }
  }

  /** It has no state of its own, and an idle partition should take little heap. */
  private FollowerReads reads() {
    return new FollowerReads(this, inSync);
  }

  private void beginEpoch(CommittedPartition committed) {
    setLeaderEpoch(committed.leaderEpoch());
    log().assignEpochStart(committed.leaderEpoch());
    epochStartOffset = log().logEndOffset();
    epochStartMs = context().clock().monotonicMs();
    meters = new LeaderMeters(this, epochStartMs);
    inSync.transitionToEpoch(committed, epochStartMs);
    logStart.requireOfFollowers();
    if (committed.quorum() != null) {
      LeaderAppends.appendEpochMarker(this);
    }
  }

  /**
   * Takes in metadata that leaves this broker the leader: an ISR, other replicas, or a new epoch.
   * What is older than what is known is ignored.
   */
  public void onCommitted(CommittedPartition committed) {
    if (committed.leaderId() != context().brokerId()) {
      throw new IllegalArgumentException(
          log().id() + " is led by another broker now, the role has to end: " + committed);
    }
    if (isStopped() || committed.leaderEpoch() < leaderEpoch()) {
      return;
    }
    if (committed.leaderEpoch() > leaderEpoch()) {
      beginEpoch(committed);
      onInSyncSetChanged();
      observers.onLeadershipChanged(this);
    } else if (inSync.onMetadata(committed, context().clock().monotonicMs())) {
      onInSyncSetChanged();
    }
  }

  /** Applies state and min ISR of one metadata image together; mixing two images is unsafe. */
  void onCommitted(CommittedPartition committed, int minIsr) {
    if (committed.partitionEpoch() > inSync.partitionEpoch()) {
      minInSyncReplicas = minIsr;
    }
    onCommitted(committed);
  }

  /** {@code min.insync.replicas} of the topic is another. */
  public void onMinInSyncReplicas(int newMinimum) {
    // A draining leader keeps an outdated ISR, which a lower minimum must not make sufficient.
    minInSyncReplicas = isDraining() ? Math.max(minInSyncReplicas, newMinimum) : newMinimum;
    onInSyncSetChanged();
  }

  /**
   * Looks for followers that have not kept up, and for those that may join. To be called from time
   * to time, at most half of {@code replica.lag.time.max.ms} apart.
   */
  public void checkInSync() {
    if (!isStopped() && !inSync.isAlone() && !keepsLaggards) {
      inSync.maybeRemoveLaggards(log().logEndOffset(), context().clock().monotonicMs());
      inSync.stopAwaitingFencing();
      advanceHighWatermark(); // who is outside the ISR may hold it back no longer
      checkJoins();
    }
  }

  /** The registrations of brokers have changed: who was not eligible may be now. */
  public void onBrokersChanged() {
    if (!isStopped()) {
      inSync.stopAwaitingFencing();
      advanceHighWatermark();
      checkJoins();
      observers.onLowWatermark(this);
    }
  }

  private void checkJoins() {
    if (!inSync.isAlone()) {
      long nowMs = context().clock().monotonicMs();
      inSync.maybeAddAny(highWatermark(), epochStartOffset, log().logEndOffset(), nowMs);
    }
  }

  private void onInSyncSetChanged() {
    advanceHighWatermark();
    checkJoins();
    observers.onLowWatermark(this);
    if (isBelowMinimum() && !waitingForCommit.isEmpty()) {
      Probe.TOO_FEW_IN_SYNC_AFTER_APPEND.reached();
      waitingForCommit.failAll(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    }
  }

  /** What nobody waits for is synced by periodic work, for many partitions may change at once. */
  @Override
  void onSettings() {
    if (!waitingForSync.isEmpty() || !waitingForCommit.isEmpty()) {
      syncIfDue();
    }
    advanceHighWatermark();
  }

  /** Stops appending for the rest of this role, and lets followers fetch the end of the log. */
  public LeaderDrain drain() {
    if (drain == null) {
      drain = new LeaderDrain(this);
      observers.onLogEnd(this);
    }
    return drain;
  }

  /** True once the log end offset is final for this leader epoch. */
  public boolean isDraining() {
    return drain != null;
  }

  /** True if another broker may have led this partition within the last {@code ms}. */
  public boolean tookOverWithin(long ms) {
    return leaderEpoch() > 0
        && (loss != null || !isAlone())
        && context().clock().monotonicMs() - epochStartMs < ms;
  }

  // --- appending ---

  /** True when acks=all is refused: the committed ISR is below {@code min.insync.replicas}. */
  public boolean isBelowMinimum() {
    return inSync.isBelowMinimum(minInSyncReplicas);
  }

  /** True when no member of the committed ISR may leave without acks=all being refused. */
  public boolean isAtMinimum() {
    return inSync.isAtMinimum(minInSyncReplicas);
  }

  /** True when there is no other replica. */
  public boolean isAlone() {
    return inSync.isAlone();
  }

  /** True when the committed ISR is smaller than the replication factor. */
  public boolean isUnderReplicated() {
    return inSync.committed().size() < inSync.replicationFactor();
  }

  /** Whether the topic is leaving quorum commit, and the whole ISR has all committed records. */
  public boolean isReadyForIsrRule() {
    return inSync.isDrainedTo(Math.max(highWatermark(), epochStartOffset));
  }

  /**
   * Appends what stands in {@code records}; offsets and leader epoch are set in place.
   *
   * @throws RefusedAppend if the records are not valid, or come from a coordinator, which always
   *     writes for all, while too few replicas are in sync; nothing was written
   * @throws IOException if the write failed; the log takes no more until it is opened again
   */
  public AppendResult append(ByteBuffer records, AppendOrigin origin)
      throws RefusedAppend, IOException {
    if (origin == AppendOrigin.COORDINATOR) {
      LeaderAppends.requireMinIsr(log().id(), inSync, minInSyncReplicas);
    }
    LeaderAppends.requireNotDraining(this);
    long endBefore = log().logEndOffset();
    return appended(endBefore, log().append(records, leaderEpoch(), origin), records.remaining());
  }

  /**
   * Appends a client's batch that was checked, as {@link #append(ByteBuffer, AppendOrigin)} does.
   */
  public AppendResult append(ClientBatch checked) throws RefusedAppend, IOException {
    LeaderAppends.requireNotDraining(this);
    long endBefore = log().logEndOffset();
    return appended(endBefore, log().append(checked, leaderEpoch()), checked.sizeInBytes());
  }

  /**
   * Appends a client's checked batch that asks for acks=all.
   *
   * @throws RefusedAppend also with {@link Errors#NOT_ENOUGH_REPLICAS}; nothing was written
   */
  public AppendResult appendForAll(ClientBatch checked) throws RefusedAppend, IOException {
    LeaderAppends.requireMinIsr(log().id(), inSync, minInSyncReplicas);
    return append(checked);
  }

  private AppendResult appended(long endBefore, AppendResult result, int bytes) {
    try {
      if (!result.duplicate()) {
        inSync.onLeaderEnd(endBefore);
        countAppended(result.lastOffset() - result.baseOffset() + 1, bytes);
        meters.onAppended(endBefore, bytes);
      }
      syncIfDue();
      advanceHighWatermark();
      observers.onLogEnd(this);
      return result;
    } catch (RuntimeException e) {
      throw log().failUnexpectedly("append", e);
    }
  }

  /**
   * Removes the records below {@code newStartOffset} here, and has followers do so.
   *
   * @throws OffsetOutOfRange if it is above the high watermark
   */
  public void deleteRecordsBelow(long newStartOffset) throws OffsetOutOfRange, IOException {

    log().advanceLogStartOffset(newStartOffset, highWatermark());
    try {
      logStart.onDeleted(() -> observers.onLowWatermark(this));
    } catch (RuntimeException e) {
      throw log().failUnexpectedly("moving the log start", e);
    }
  }

  /**
   * No live or electable replica has records below it, even after a crash (KIP-107); -1 while one
   * of them has not reported its log start offset.
   */
  public long lowWatermark() {
    return logStart.lowWatermark(isBelowMinimum());
  }

  /** The end of what is committed and held here; exclusive. */
  public long committedEndOffset() {
    return Math.min(highWatermark(), heldEndOffset());
  }

  /**
   * Calls back, maybe at once, when what lies below {@code endOffsetExclusive} is committed, and
   * synced where the topic asks for it: what acks=all promises. Or with an error as soon as that
   * can no longer be promised.
   */
  public void whenCommitted(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {
    if (committedEndOffset() < endOffsetExclusive && !isStopped() && isBelowMinimum()) {
      acknowledgement.onAcknowledged(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    } else {
      await(waitingForCommit, committedEndOffset(), endOffsetExclusive, acknowledgement);
    }
  }

  /**
   * Calls back when this replica holds what lies below {@code endOffsetExclusive}: at once, or
   * after a sync where the topic asks for it. What acks=1 promises.
   */
  public void whenHeld(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {
    await(waitingForSync, heldEndOffset(), endOffsetExclusive, acknowledgement);
  }

  private void await(
      Acknowledgements queue,
      long reached,
      long endOffsetExclusive,
      WaitingAcknowledgement acknowledgement) {
    if (reached >= endOffsetExclusive) {
      acknowledgement.onAcknowledged(Errors.NONE);
    } else if (isStopped()) {
      acknowledgement.onAcknowledged(Errors.NOT_LEADER_OR_FOLLOWER);
    } else if (log().failure() != null) {
      acknowledgement.onAcknowledged(Errors.KAFKA_STORAGE_ERROR); // no sync will come
    } else {
      queue.add(endOffsetExclusive, acknowledgement);
    }
  }

  private void failWaiting(Errors error) {
    waitingForSync.failAll(error);
    waitingForCommit.failAll(error);
  }

  @Override
  void onSynced() {
    advanceHighWatermark();
  }

  @Override
  void onSyncFailed() {
    failWaiting(Errors.KAFKA_STORAGE_ERROR);
  }

  @Override
  void onStopped() {
    inSync.stop();
    failWaiting(Errors.NOT_LEADER_OR_FOLLOWER);
    observers.onLeadershipChanged(this);
    if (drain != null) {
      drain.check();
    }
  }

  private void advanceHighWatermark() {
    long held = heldEndOffset();
    waitingForSync.reached(held);
    long end = isBelowMinimum() ? highWatermark() : committableEnd(held);
    boolean moves = end > highWatermark();
    if (moves) {
      setHighWatermark(end);
      meters.onHighWatermark();
    }
    waitingForCommit.reached(committedEndOffset());
    if (moves) {
      tellListeners();
      observers.onHighWatermark(this);
    }
  }

  private long committableEnd(long held) {
    return inSync.committableEnd(held, log().logEndOffset(), epochStartOffset, minInSyncReplicas);
  }

  // --- answering ---

  /** Tells {@code observer} what happens here, until {@link #removeObserver}. */
  public void addObserver(LeaderObserver observer) {
    observers.add(observer);
  }

  /** Tells it no more; without effect if it is told nothing. */
  public void removeObserver(LeaderObserver observer) {
    observers.remove(observer);
  }

  /** How many are told. */
  public int observers() {
    return observers.count();
  }

  /**
   * Learns from a follower's question how far it is. A question that is refused or that diverges
   * teaches nothing (KAFKA-13141).
   */
  public void note(FollowerFetch fetch) {
    ReplicaProgress follower = inSync.progressOf(fetch.replicaId());
    if (follower == null || reads().validate(fetch) != Errors.NONE) {
      return;
    }
    try {
      EpochEnd diverging = Divergence.of(log(), fetch.fetchOffset(), fetch.lastFetchedEpoch());
      if (loss != null) {
        loss.onFetch(fetch.replicaId(), fetch.fetchOffset(), diverging);
      }
      if (diverging == null) {
        onFollowerAt(follower, fetch);
      }
    } catch (OffsetOutOfRange e) {
      // Reading for it tells so.
      if (loss != null && fetch.fetchOffset() < log().logStartOffset()) {
        loss.onFetch(fetch.replicaId(), fetch.fetchOffset(), reads().divergingOutside(fetch));
      }
    } catch (RuntimeException e) {
      throw log().failUnexpectedly("a follower's Fetch", e);
    }
  }

  /**
   * Answers a follower whose question is known: as often as there is news while it waits.
   *
   * @throws IOException if the records cannot be read
   */
  public FollowerAnswer read(FollowerFetch fetch) throws IOException {
    return meters.onRead(inSync.progressOf(fetch.replicaId()), reads().read(fetch));
  }

  private void onFollowerAt(ReplicaProgress follower, FollowerFetch fetch) {
    long nowMs = context().clock().monotonicMs();
    long end = log().logEndOffset();
    context().contacts().note(fetch.replicaId(), log().id(), nowMs);
    long startBefore = follower.logStartOffset();
    follower.onFetch(fetch, end, nowMs);
    logStart.onFetch(fetch, nowMs);
    inSync.maybeAdd(follower, highWatermark(), epochStartOffset, end, nowMs);
    advanceHighWatermark();
    if (follower.logStartOffset() != startBefore) {
      observers.onLowWatermark(this);
    }
    if (drain != null) {
      drain.check();
    }
  }

  @Override
  Errors beyondEnd() {
    return Errors.OFFSET_OUT_OF_RANGE;
  }

  /**
   * Whether the end of what is readable may be told (KIP-207): a new leader's high watermark may be
   * behind what readers were told before, until it has reached the start of its epoch.
   */
  public Errors checkLatestOffset() {
    if (highWatermark() < epochStartOffset) {
      Probe.END_NOT_KNOWN_YET.reached();
      return Errors.OFFSET_NOT_AVAILABLE;
    }
    return Errors.NONE;
  }

  /** Responds to a follower's Fetch request even if idle, which shows it that the logs match. */
  public void respondTo(int followerId) {
    observers.onResponseRequested(followerId);
  }

  /** In-sync followers from which a consumer could read at {@code offset} (KIP-392). */
  public List<Integer> readReplicas(long offset) {
    return inSync.holdersOf(offset);
  }

  /** What is known of the log of each follower. */
  public List<FollowerProof> followerProofs() {
    return inSync.replicas().stream()
        .map(inSync::progressOf)
        .filter(Objects::nonNull)
        .map(ReplicaProgress::proof)
        .toList();
  }

  /** Whether {@code proof} is still that of its follower. */
  public boolean isCurrent(FollowerProof proof) {
    ReplicaProgress follower = inSync.progressOf(proof.brokerId());
    return !isStopped() && follower != null && follower.proof().equals(proof);
  }

  /** Lets a follower join the ISR as soon as it has caught up. */
  public void onProven(FollowerProof proof) {
    proof.transitionToProven();
    checkJoins();
  }

  // --- what there is to tell ---

  /** The ISR that the controller has committed, as far as is known here. */
  public List<Integer> inSyncReplicas() {
    return inSync.committed();
  }

  /** The ISR that was proposed to the controller and not answered; empty when there is none. */
  public List<Integer> proposedInSyncReplicas() {
    List<Integer> proposed = inSync.proposed();
    return proposed == null ? NO_ISR : proposed;
  }

  /** Returns the current rates, latency and follower lag. */
  public LeaderStatus status() {
    return meters.status(inSync);
  }

  /** Suspends {@link #checkInSync}, so that a guided tour can go at its reader's pace. */
  public void keepLaggards(boolean keep) {
    keepsLaggards = keep;
  }

  public int partitionEpoch() {
    return inSync.partitionEpoch();
  }

  /** The first offset of this leader's epoch. */
  public long epochStartOffset() {
    return epochStartOffset;
  }

  /** How far a follower is: its log end offset, -1 when it has not fetched or is none. */
  public long followerEndOffset(int brokerId) {
    ReplicaProgress progress = inSync.progressOf(brokerId);
    return progress == null ? ReplicaProgress.UNKNOWN : progress.endOffset();
  }

  /**
   * When this partition's fetcher on a broker last fetched; monotonic, {@link Long#MIN_VALUE} for
   * never.
   */
  public long lastFetchMs(int brokerId) {
    return context().contacts().lastFetchMs(brokerId, log().id());
  }

  /** What this leader's election cost; null when nothing was known of the leader before. */
  public @Nullable ElectionLoss electionLoss() {
    return loss;
  }

  /** The log end offset of the slowest follower that is fetching, or the leader's own. */
  long lowestFetchOffset() {
    return reads().lowestFetchOffset();
  }
}

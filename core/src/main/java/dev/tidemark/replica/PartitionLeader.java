package dev.tidemark.replica;

import dev.tidemark.env.Probe;
import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.ClientBatch;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.FollowerProof;
import dev.tidemark.replica.isr.ReplicaProgress;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.replica.losttail.SeenLeader;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The leader role of a partition. It appends client records, tracks follower progress from Fetch
 * requests, advances the high watermark and completes the acknowledgements that wait for it.
 *
 * <p>The high watermark is the lowest end offset of the leader and the followers that it waits for
 * ({@link IsrState#minEndOffset}), or the offset that a {@link CommitQuorum} has reached. It never
 * decreases within a leader epoch. It does not advance while the committed ISR is under min ISR, so
 * every record below it is on at least min ISR replicas.
 */
public final class PartitionLeader extends PartitionReplica {
  private static final List<Integer> NO_ISR = List.of();

  private final Acknowledgements waitingForCommit = new Acknowledgements();
  private final Acknowledgements waitingForSync = new Acknowledgements();
  private final Acknowledgements waitingForForcedSync = new Acknowledgements();
  private final IsrState isrState;
  private final LeaderLogStart logStart;
  private final LeaderObservers observers = new LeaderObservers();

  private @Nullable ElectionLoss loss;
  private @Nullable LeaderDrain drain;
  private LeaderMeters meters;
  private boolean keepsLaggards;
  private long epochStartOffset;

  /** No client has seen a higher latest offset in an earlier epoch. */
  private long seenEndOffset;

  private int minInSyncReplicas;

  /**
   * Starts the leader role.
   *
   * @param committed the metadata that made this broker the leader
   * @param knownHighWatermark the high watermark of the follower role or the checkpoint
   * @param minInSyncReplicas the topic's {@code min.insync.replicas}
   * @param previousLeader this replica's last view of the previous leader; null unless it was a
   *     follower
   */
  public PartitionLeader(
      ReplicaMarks marks,
      CommittedPartition committed,
      long knownHighWatermark,
      int minInSyncReplicas,
      @Nullable SeenLeader previousLeader,
      ReplicaContext context) {
    super(marks, committed.leaderEpoch(), knownHighWatermark, context);
    PartitionLog log = marks.log();
    this.minInSyncReplicas = minInSyncReplicas;
    this.isrState = new IsrState(log.id(), context, new IsrOwner());
    this.logStart = new LeaderLogStart(this, isrState);
    startEpoch(committed);
    // A mirror's election loses nothing, since the source still has the records.
    if (previousLeader != null
        && previousLeader.leaderEpoch() < committed.leaderEpoch()
        && !link().isMirror()) {
      loss =
          new ElectionLoss(
              previousLeader, committed.leaderEpoch(), epochStartOffset, context.clock());
    }
    if (storedEndOffset() < log.logEndOffset()) {
      startSync();
    }
    advanceHighWatermark();
  }

  private final class IsrOwner implements IsrState.Owner {
    @Override
    public void onIsrChanged() {
      PartitionLeader.this.onIsrChanged();
    }

    @Override
    public boolean compareBeforeJoining(FollowerProof follower) {
      return context().repairs().compareBeforeJoining(PartitionLeader.this, follower);
    }
  }

  /** Created on demand, because it is stateless and an idle partition should use little heap. */
  FollowerReads reads() {
    return new FollowerReads(this, isrState);
  }

  private FollowerUpdates updates() {
    return new FollowerUpdates(this, isrState, logStart, observers, loss);
  }

  private void startEpoch(CommittedPartition committed) {
    setLeaderEpoch(committed.leaderEpoch());
    setLink(committed.link());
    if (link().isMirror()) {
      log().epochs().removeEmptyEpoch();
    } else {
      log().epochs().assignEpochStart(committed.leaderEpoch());
    }
    epochStartOffset = log().logEndOffset();
    seenEndOffset = epochStartOffset;
    long epochStartMs = context().clock().monotonicMs();
    meters = new LeaderMeters(this, epochStartMs);
    isrState.transitionToEpoch(committed, epochStartMs);
    logStart.requireOfFollowers();
    compaction().onEpochStarted();
    Promotion.completeIfNeeded(this);
    if (committed.quorum() != null) {
      LeaderAppends.appendEpochMarker(this);
    }
  }

  /**
   * Applies metadata in which this broker is still the leader: a changed ISR, changed replicas or a
   * new leader epoch. Outdated metadata is ignored.
   */
  public void onCommitted(CommittedPartition committed) {
    if (committed.leaderId() != context().brokerId()) {
      throw new IllegalArgumentException(
          log().id() + " is now led by another broker, so the leader role must end: " + committed);
    }
    if (isStopped() || committed.leaderEpoch() < leaderEpoch()) {
      return;
    }
    if (committed.leaderEpoch() > leaderEpoch()) {
      LedEnd before = ledEnd();
      startEpoch(committed);
      succeed(before);
      onIsrChanged();
      observers.onLeadershipChanged(this);
    } else if (isrState.onMetadata(committed, context().clock().monotonicMs())) {
      onIsrChanged();
    }
  }

  /**
   * Applies the partition state and min ISR of the same metadata image together. Combining values
   * from different images would be unsafe.
   */
  void onCommitted(CommittedPartition committed, int minIsr) {
    if (committed.partitionEpoch() > isrState.partitionEpoch()) {
      minInSyncReplicas = minIsr;
    }
    onCommitted(committed);
  }

  /** Applies a changed {@code min.insync.replicas}. */
  public void onMinInSyncReplicas(int newMinIsr) {
    // A draining leader's ISR is outdated, so a lower min ISR is ignored: it could let that ISR
    // commit records.
    minInSyncReplicas = isDraining() ? Math.max(minInSyncReplicas, newMinIsr) : newMinIsr;
    onIsrChanged();
  }

  /**
   * Proposes to remove lagging followers from the ISR and to add caught-up ones. Must be called at
   * least twice per {@code replica.lag.time.max.ms}.
   */
  public void checkIsr() {
    if (!isStopped() && !isrState.isSingleReplica() && !keepsLaggards) {
      isrState.maybeShrink(log().logEndOffset(), context().clock().monotonicMs());
      isrState.stopAwaitingFencing();
      advanceHighWatermark(); // it may no longer have to wait for a follower outside the ISR
      maybeExpandIsr();
    }
  }

  /** Broker registrations have changed, so a follower may have become eligible for the ISR. */
  public void onBrokersChanged() {
    if (!isStopped()) {
      isrState.stopAwaitingFencing();
      advanceHighWatermark();
      maybeExpandIsr();
      observers.onLowWatermark(this);
    }
  }

  private void maybeExpandIsr() {
    if (!isrState.isSingleReplica()) {
      long nowMs = context().clock().monotonicMs();
      isrState.maybeExpandWithAny(highWatermark(), epochStartOffset, log().logEndOffset(), nowMs);
    }
  }

  private void onIsrChanged() {
    advanceHighWatermark();
    maybeExpandIsr();
    observers.onLowWatermark(this);
    if (isUnderMinIsr() && !waitingForCommit.isEmpty()) {
      Probe.TOO_FEW_IN_SYNC_AFTER_APPEND.reached();
      waitingForCommit.failAll(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    }
  }

  /**
   * Syncs only if an acknowledgement is waiting. Periodic work syncs the rest, because many
   * partitions may change at once.
   */
  @Override
  void onConfigChanged() {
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
      if (cutHold().holdsCommits()) {
        advanceHighWatermark();
      }
    }
    return drain;
  }

  /** True once the log end offset is final for this leader epoch. */
  public boolean isDraining() {
    return drain != null;
  }

  /** True if another broker may have led this partition within the last {@code ms}. */
  public boolean tookOverWithin(long ms) {
    return (loss != null || !isSingleReplica()) && isEpochYoungerThan(ms);
  }

  /** True if this leader epoch replaced an earlier one within the last {@code ms}. */
  public boolean isEpochYoungerThan(long ms) {
    return leaderEpoch() > 0 && context().clock().monotonicMs() - meters.epochStartMs() < ms;
  }

  void checkDrain() {
    if (drain != null) {
      drain.check();
    }
  }

  // --- appending ---

  /** Whether the committed ISR is under min ISR, so that acks=all is rejected. */
  public boolean isUnderMinIsr() {
    return isrState.isUnderMinIsr(minInSyncReplicas);
  }

  /** Whether the ISR alone holds enough copies of the committed records, or all are deleted. */
  public boolean needsOnlyIsr() {
    return log().logStartOffset() >= highWatermark()
        || (!isUnderMinIsr() && isrState.committed().size() > 1 + commitSlack());
  }

  /** Whether the committed ISR is exactly at min ISR. */
  public boolean isAtMinIsr() {
    return isrState.isAtMinIsr(minInSyncReplicas);
  }

  /** Whether the partition has no other replica. */
  public boolean isSingleReplica() {
    return isrState.isSingleReplica();
  }

  /** True when the committed ISR is smaller than the replication factor. */
  public boolean isUnderReplicated() {
    return isrState.committed().size() < isrState.replicationFactor();
  }

  /** Whether the topic is leaving quorum commit, and the whole ISR has all committed records. */
  public boolean isReadyForIsrRule() {
    return isrState.isDrainedTo(Math.max(highWatermark(), epochStartOffset));
  }

  /**
   * Appends {@code records}, setting their offsets and leader epoch in place.
   *
   * @throws AppendRejectedException if the records are invalid, or if they come from a coordinator,
   *     which always uses acks=all, while the partition is under min ISR; nothing was written
   * @throws IOException if the write failed; the log rejects appends until it is reopened
   */
  public AppendResult append(ByteBuffer records, AppendOrigin origin)
      throws AppendRejectedException, IOException {
    if (origin == AppendOrigin.COORDINATOR || origin == AppendOrigin.TRANSACTION_MARKER) {
      LeaderAppends.requireMinIsr(log().id(), isrState, minInSyncReplicas);
    }
    LeaderAppends.requireWritable(this, origin);
    long endBefore = log().logEndOffset();
    return onAppended(endBefore, log().append(records, leaderEpoch(), origin), records.remaining());
  }

  /** Appends a client's validated batch, like {@link #append(ByteBuffer, AppendOrigin)}. */
  public AppendResult append(ClientBatch checked) throws AppendRejectedException, IOException {
    LeaderAppends.requireWritable(this, AppendOrigin.CLIENT);
    long endBefore = log().logEndOffset();
    return onAppended(endBefore, log().append(checked, leaderEpoch()), checked.sizeInBytes());
  }

  /**
   * Appends a client's validated batch with acks=all.
   *
   * @throws AppendRejectedException also with {@link Errors#NOT_ENOUGH_REPLICAS}; nothing was
   *     written
   */
  public AppendResult appendWithAcksAll(ClientBatch checked)
      throws AppendRejectedException, IOException {
    LeaderAppends.requireLinkAllows(this, AppendOrigin.CLIENT); // before the retriable error
    LeaderAppends.requireMinIsr(log().id(), isrState, minInSyncReplicas);
    return append(checked);
  }

  /**
   * Appends batches from a mirror's source or a backup unchanged. The first one must be complete.
   *
   * @throws AppendRejectedException also while the log rolls; nothing was written then
   */
  public void appendMirrored(ByteBuffer records, ArrivalSource arrivals)
      throws AppendRejectedException, IOException {
    LeaderAppends.requireWritable(this, AppendOrigin.REPLICATION);
    long endBefore = log().logEndOffset();
    AppendResult _ =
        onAppended(endBefore, log().appendReplicated(records, arrivals, true), records.remaining());
  }

  private AppendResult onAppended(long endBefore, AppendResult result, int bytes) {
    return Failures.changeAndGet(
        () -> {
          if (!result.duplicate()) {
            isrState.onLeaderAppend(endBefore);
            countAppended(result.lastOffset() - result.baseOffset() + 1, bytes);
            meters.onAppended(endBefore, bytes);
          }
          syncIfDue();
          advanceHighWatermark();
          observers.onLogEnd(this);
          return result;
        },
        e -> log().status().failUnexpectedly("append", e));
  }

  /**
   * Deletes the records below {@code newStartOffset}, and makes the followers do the same.
   *
   * @throws LogOffsetOutOfRangeException if the offset is above the high watermark
   */
  public void deleteRecordsBelow(long newStartOffset)
      throws LogOffsetOutOfRangeException, IOException {

    log().retention().advanceLogStartOffset(newStartOffset, highWatermark());
    log()
        .status()
        .guard(
            "moving the log start", () -> logStart.onDeleted(() -> observers.onLowWatermark(this)));
  }

  public LeaderCompaction compaction() {
    return new LeaderCompaction(this);
  }

  /** Sends the log start offset and compaction mark to the followers, even of an idle partition. */
  void announceRemovals() {
    observers.onLowWatermark(this);
  }

  /** Whether commits may have stopped for a full disk: this one, or a silent live follower's. */
  public boolean mayAwaitDiskSpace() {
    return log().status().isOutOfSpace()
        || (isUnderMinIsr()
            && isrState.replicas().stream()
                .anyMatch(id ->
                    id != brokerId()
                        && followerEndOffset(id) < 0
                        && context().brokers().isAlive(id)));
  }

  /**
   * The offset below which no live or electable replica has records, even after a crash (KIP-107);
   * -1 while one of them has not reported its log start offset.
   */
  public long lowWatermark() {
    return logStart.lowWatermark(isUnderMinIsr());
  }

  /** The end offset of the records that are both committed and stored here; exclusive. */
  public long committedEndOffset() {
    return Math.min(highWatermark(), storedEndOffset());
  }

  /**
   * Completes an acks=all write, possibly immediately. The callback runs once the records below
   * {@code endOffsetExclusive} are committed, and synced if the topic requires that. It runs with
   * an error as soon as that cannot be guaranteed.
   */
  public void whenCommitted(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {
    if (committedEndOffset() < endOffsetExclusive && !isStopped() && isUnderMinIsr()) {
      acknowledgement.onAcknowledged(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    } else {
      await(waitingForCommit, committedEndOffset(), endOffsetExclusive, acknowledgement);
    }
  }

  /**
   * Completes an acks=1 write. The callback runs once this replica has stored the records below
   * {@code endOffsetExclusive}: immediately, or after a sync if the topic requires one.
   */
  public void whenStored(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {
    long reached = cutHold().defersCommitOf(this) ? committedEndOffset() : storedEndOffset();
    await(waitingForSync, reached, endOffsetExclusive, acknowledgement);
  }

  /** Syncs this replica's log whatever the topic's config, and then runs the callback. */
  public void forceSync(WaitingAcknowledgement acknowledgement) {
    await(
        waitingForForcedSync,
        log().syncs().durableEndOffset(),
        log().logEndOffset(),
        acknowledgement);
    if (!waitingForForcedSync.isEmpty()) {
      context().writeBack().onMarkerSync();
      log()
          .status()
          .guard(
              "sync",
              () -> {
                log().syncs().expectSyncs();
                startSync();
              });
    }
  }

  @Override
  boolean awaitsSync() {
    return super.awaitsSync() || !waitingForForcedSync.isEmpty();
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
      acknowledgement.onAcknowledged(Errors.KAFKA_STORAGE_ERROR); // the log will never be synced
    } else {
      queue.add(endOffsetExclusive, acknowledgement);
    }
  }

  private void failWaiting(Errors error) {
    waitingForSync.failAll(error);
    waitingForForcedSync.failAll(error);
    waitingForCommit.failAll(error);
  }

  @Override
  void onSynced() {
    advanceHighWatermark();
    waitingForForcedSync.completeUpTo(log().syncs().durableEndOffset());
  }

  @Override
  void onSyncFailed() {
    failWaiting(Errors.KAFKA_STORAGE_ERROR);
  }

  @Override
  void onStopped() {
    isrState.stop();
    failWaiting(Errors.NOT_LEADER_OR_FOLLOWER);
    observers.onLeadershipChanged(this);
    checkDrain();
  }

  public CutHold cutHold() {
    return context().cutHold();
  }

  void onCommitsReleased() {
    if (!isStopped()) {
      log().status().guard("commit", this::advanceHighWatermark);
    }
  }

  void advanceHighWatermark() {
    if (cutHold().defersCommitOf(this)) {
      return;
    }
    long storedEnd = storedEndOffset();
    waitingForSync.completeUpTo(storedEnd);
    long end = isUnderMinIsr() ? highWatermark() : committableEnd(storedEnd);
    boolean advances = end > highWatermark();
    if (advances) {
      setHighWatermark(end);
      meters.onHighWatermark();
    }
    waitingForCommit.completeUpTo(committedEndOffset());
    if (advances) {
      notifyListeners();
      observers.onHighWatermark(this);
    }
  }

  /** See {@link LeaderObserver#sourceHorizon}. */
  public long sourceHorizon() {
    return observers.sourceHorizon();
  }

  /** See {@link LeaderObserver#caughtUpEpoch}. */
  public int caughtUpEpoch() {
    return observers.caughtUpEpoch();
  }

  boolean mayBeElected(int brokerId) {
    return isrState.mayBeElected(brokerId);
  }

  boolean isCounted(int brokerId) {
    return isrState.isCounted(brokerId);
  }

  /**
   * Whether every possible successor is known to have reached the high watermark. On a mirror that
   * is not a given: an empty replica restarts at the source's or its leader's log start.
   */
  public boolean isHighWatermarkReplicated() {
    return highWatermark() == 0
        || (!isUnderMinIsr() && committableEnd(storedEndOffset()) >= highWatermark());
  }

  private long committableEnd(long storedEnd) {
    return isrState.committableEnd(
        storedEnd, log().logEndOffset(), epochStartOffset, minInSyncReplicas);
  }

  // --- serving fetches ---

  /** Notifies {@code observer} of changes until {@link #removeObserver}. */
  public void addObserver(LeaderObserver observer) {
    observers.add(observer);
  }

  /** Does nothing if the observer is not registered. */
  public void removeObserver(LeaderObserver observer) {
    observers.remove(observer);
  }

  /** The number of registered observers. */
  public int observerCount() {
    return observers.count();
  }

  /** Where an epoch ends, as a diverging Fetch would learn it: even below the log start offset. */
  public EpochEnd epochEndForFollower(int epoch) {
    return Divergence.endOf(this, epoch);
  }

  /** See {@link FollowerReads#mayPredateTruncation}. */
  public boolean mayPredateTruncation(FollowerFetch fetch) {
    return reads().mayPredateTruncation(fetch);
  }

  /**
   * Updates the follower's log end offset from its Fetch request. A request that is rejected or
   * diverges does not count as progress (KAFKA-13141).
   */
  public void recordFetch(FollowerFetch fetch) {
    updates().recordFetch(fetch);
  }

  /**
   * Builds the response to a follower's recorded request. Called again on each change while the
   * request waits.
   *
   * @throws IOException if the records cannot be read
   */
  public ReplicaFetchResponse read(FollowerFetch fetch) throws IOException {
    return meters.onRead(isrState.progressOf(fetch.replicaId()), reads().read(fetch));
  }

  /**
   * A follower has all that this log had at {@code timeMs}. Overlapping requests do not show that
   * themselves, since each is sent before the response to the previous one arrives.
   */
  public void onCaughtUp(FollowerFetch fetch, long timeMs) {
    updates().onCaughtUp(fetch, timeMs);
  }

  /** A consumer may be ahead of a mirror or of a running restore, and must not reset. */
  @Override
  Errors errorBeyondLogEnd() {
    boolean isFilling = link().isMirror() || log().config().isRestoring();
    return isFilling ? Errors.OFFSET_NOT_AVAILABLE : Errors.OFFSET_OUT_OF_RANGE;
  }

  /**
   * Whether the latest offset may be reported (KIP-207). Until a new leader's high watermark
   * reaches the start of its epoch, it may be below an offset that clients have already seen.
   */
  public Errors checkLatestOffset() {
    if (highWatermark() < seenEndOffset) {
      Probe.END_NOT_KNOWN_YET.reached();
      return Errors.OFFSET_NOT_AVAILABLE;
    }
    return Errors.NONE;
  }

  /** Null while the latest offset is unknown, and on a mirror, whose log can be truncated. */
  @Nullable LedEnd ledEnd() {
    return highWatermark() < seenEndOffset || link().isMirror()
        ? null
        : new LedEnd(leaderEpoch(), highWatermark());
  }

  /**
   * A leader that directly succeeds itself knows what clients have seen. It need not wait for a
   * commit, which full disks would prevent.
   */
  public void succeed(@Nullable LedEnd before) {
    if (before != null && before.leaderEpoch() + 1 == leaderEpoch() && !link().isMirror()) {
      seenEndOffset = Math.min(seenEndOffset, before.highWatermark());
    }
  }

  /**
   * Responds to a follower's Fetch request even if there is nothing new, so that the follower
   * learns that its log matches the leader's.
   */
  public void respondTo(int followerId) {
    observers.onResponseRequested(followerId);
  }

  /** In-sync followers from which a consumer could read at {@code offset} (KIP-392). */
  public List<Integer> readReplicas(long offset) {
    return isrState.followersWithOffset(offset);
  }

  /** The comparison state of each follower's log. */
  public List<FollowerProof> followerProofs() {
    return isrState.replicas().stream()
        .map(isrState::progressOf)
        .filter(Objects::nonNull)
        .map(ReplicaProgress::proof)
        .toList();
  }

  /** Whether {@code proof} is still its follower's current proof. */
  public boolean isCurrent(FollowerProof proof) {
    ReplicaProgress follower = isrState.progressOf(proof.brokerId());
    return !isStopped() && follower != null && follower.proof().equals(proof);
  }

  /** Lets a follower join the ISR as soon as it has caught up. */
  public void onProven(FollowerProof proof) {
    proof.transitionToProven();
    maybeExpandIsr();
  }

  // --- replica rounds ---

  /** Whether the replicas that a commit needs have confirmed {@code minRound} or a later round. */
  public boolean hasConfirmedRound(long minRound) {
    return !isStopped()
        && !isDraining()
        && isrState.couldCommit(follower -> hasConfirmed(follower, minRound), minInSyncReplicas);
  }

  /** Whether the ISR has followers, and none has confirmed {@code minRound} or a later round. */
  public boolean isDesertedSince(long minRound) {
    return isrState.committed().size() > 1
        && !isrState.anyFollowerInSync(follower -> hasConfirmed(follower, minRound));
  }

  private boolean hasConfirmed(ReplicaProgress follower, long minRound) {
    return follower.confirmedRound() >= minRound
        || observers.confirmedRound(follower.brokerId(), leaderEpoch()) >= minRound;
  }

  /**
   * Keeps the last round that a follower confirmed, when the partition leaves its fetch session.
   */
  public void onRoundConfirmed(int followerId, long round) {
    ReplicaProgress follower = isrState.progressOf(followerId);
    if (follower != null) {
      follower.onRoundConfirmed(round);
    }
  }

  /** Whether a write waits for its commit. */
  public boolean awaitsCommit() {
    return !waitingForCommit.isEmpty();
  }

  /** Fails the writes that wait for their commit. Their records may still commit. */
  public void failUncommitted() {
    waitingForCommit.failAll(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  // --- status ---

  /** The committed ISR, as far as this leader knows. */
  public List<Integer> inSyncReplicas() {
    return isrState.committed();
  }

  /** {@code tidemark.commit.slack} in this leader epoch; 0 under the ISR rule. */
  public int commitSlack() {
    return isrState.commitSlack();
  }

  /** The proposed ISR that is in flight to the controller; empty if there is none. */
  public List<Integer> proposedInSyncReplicas() {
    List<Integer> proposed = isrState.proposed();
    return proposed == null ? NO_ISR : proposed;
  }

  /** Returns the current rates, latency and follower lag. */
  public LeaderStatus status() {
    return meters.status(isrState);
  }

  /**
   * Suspends {@link #checkIsr}, so that lagging followers stay in the ISR while a user steps
   * through a guided tour.
   */
  public void keepLaggards(boolean keep) {
    keepsLaggards = keep;
  }

  public int partitionEpoch() {
    return isrState.partitionEpoch();
  }

  /** The first offset of this leader's epoch. */
  public long epochStartOffset() {
    return epochStartOffset;
  }

  /** A follower's log end offset; -1 if it has not fetched or the broker is not a follower. */
  public long followerEndOffset(int brokerId) {
    ReplicaProgress progress = isrState.progressOf(brokerId);
    return progress == null ? ReplicaProgress.UNKNOWN : progress.endOffset();
  }

  /** A follower's log start offset; -1 if it has not fetched or the broker is not a follower. */
  public long followerStartOffset(int brokerId) {
    ReplicaProgress progress = isrState.progressOf(brokerId);
    return progress == null ? ReplicaProgress.UNKNOWN : progress.logStartOffset();
  }

  /**
   * When a broker's fetcher for this partition last fetched, in monotonic milliseconds; {@link
   * Long#MIN_VALUE} if never.
   */
  public long lastFetchMs(int brokerId) {
    return context().contacts().lastFetchMs(brokerId, log().id());
  }

  /** What this leader's election lost; null if the previous leader is unknown. */
  public @Nullable ElectionLoss electionLoss() {
    return loss;
  }

  /** The log end offset of the slowest follower that is fetching, or the leader's own. */
  long lowestFetchOffset() {
    return reads().lowestFetchOffset();
  }
}

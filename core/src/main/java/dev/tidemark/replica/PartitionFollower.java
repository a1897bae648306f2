package dev.tidemark.replica;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import dev.tidemark.replica.losttail.SeenLeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The follower role of a partition, which replicates the leader's log. The follower fetches from
 * its log end offset and sends the epoch of its last record. The leader returns either the next
 * records or the end offset of that epoch in its own log, and the follower truncates accordingly.
 * It never truncates to its own high watermark (KIP-101), because any record that the leader has
 * not contradicted may have been acknowledged.
 *
 * <p>This class sends nothing. Its fetcher calls {@link #step()} for the next action, and passes in
 * each response together with the position of the request.
 *
 * <pre>
 * From             To                 When
 * any              FETCHING           the metadata names a leader in a newer epoch
 * any              AWAITING_METADATA  a newer epoch has no leader, or the leader was deposed
 * FETCHING         LISTING_OFFSETS    the fetch offset is out of range
 * LISTING_OFFSETS  FETCHING           ListOffsets has completed or failed
 * FETCHING         CHECKING_SOURCE    the log must be emptied and copied again
 * CHECKING_SOURCE  FETCHING           the leader's log is intact
 * any              TRUNCATING         a {@link FollowerTruncation} starts
 * TRUNCATING       FETCHING           the log was truncated, or that failed and is retried
 * any              STOPPED            the role ends; no state follows
 * </pre>
 *
 * <p>Writing a truncation or the manifest can outlast a change of state, and delays the next step
 * in every state.
 */
public final class PartitionFollower extends PartitionReplica {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFollower.class);
  private static final long UNKNOWN = -1;

  /** A smaller log is not worth a roll at each DeleteRecords. */
  private static final int MIN_ROLL_BYTES = 1 << 20;

  private enum State {
    AWAITING_METADATA(FollowerStep.AWAIT_METADATA),
    FETCHING(FollowerStep.FETCH),
    LISTING_OFFSETS(FollowerStep.LIST_OFFSETS),
    CHECKING_SOURCE(FollowerStep.AWAIT_SOURCE_CHECK),
    TRUNCATING(FollowerStep.AWAIT_TRUNCATION),
    STOPPED(FollowerStep.NONE);

    final FollowerStep step;

    State(FollowerStep step) {
      this.step = step;
    }
  }

  private final FollowerTruncation truncation = new FollowerTruncation(this);

  private final DurableLogStart durableStart = new DurableLogStart();
  private int leaderId;
  private long leaderHighWatermark = UNKNOWN;
  private @Nullable SeenLeader lastSeenLeader;
  private @Nullable SeenLeader lastNamedLeader;
  private State state;
  private FetchHold hold = FetchHold.NONE;
  private boolean isWritingState;
  private boolean hasAskedForProducers;
  private boolean hasWriteFailed;
  private boolean lacksSpaceToTruncate;
  private int lastFetchEpoch = -1;
  private int bytesAwaitingRoll;
  private Runnable stepListener = () -> {};

  /** Null while the follower keeps up. */
  private @Nullable CatchUpPace pace;

  /**
   * Whether a response in this leader epoch has shown that this log is a prefix of the leader's.
   */
  private boolean isPrefixOfLeader;

  /**
   * Whether the leader has sent this log's purge mark in this leader epoch. It stops sending its
   * mark once the follower keeps up, even if an unclean election has left its log below the mark.
   */
  private boolean sharesPurgeMark;

  /**
   * Starts the follower role.
   *
   * @param leaderId the leader according to the metadata, or -1
   * @param knownHighWatermark the high watermark of the previous role or the checkpoint
   */
  public PartitionFollower(
      ReplicaMarks marks,
      int leaderId,
      int leaderEpoch,
      long knownHighWatermark,
      ReplicaContext context) {
    super(marks, leaderEpoch, knownHighWatermark, context);
    this.leaderId = leaderId;
    this.state = initialState(leaderId);
    recordNamedLeader();
    syncUnsynced();
    persistLogStart();
  }

  private static State initialState(int leader) {
    return leader < 0 ? State.AWAITING_METADATA : State.FETCHING;
  }

  private void transitionTo(State next) {
    if (state == State.STOPPED || (next == State.LISTING_OFFSETS && state != State.FETCHING)) {
      throw new IllegalStateException(
          "The follower of %s cannot go from %s to %s".formatted(log().id(), state, next));
    }
    state = next;
  }

  /**
   * Syncs any unsynced records if the topic syncs before acknowledging, since only synced records
   * may be reported to the leader.
   */
  private void syncUnsynced() {
    if (storedEndOffset() < log().logEndOffset()) {
      startSync();
    }
  }

  /** Starts any sync that the new config requires. */
  @Override
  void onConfigChanged() {
    syncUnsynced();
    stepListener.run();
  }

  /**
   * Follows another leader, or the same one in a newer epoch. Ignored unless the epoch is newer.
   */
  public void onLeader(int newLeaderId, int newLeaderEpoch) {
    if (newLeaderEpoch > leaderEpoch() && !isStopped()) {
      setLeaderEpoch(newLeaderEpoch);
      leaderId = newLeaderId;
      leaderHighWatermark = UNKNOWN;
      isPrefixOfLeader = false;
      sharesPurgeMark = false;
      pace = null;
      truncation.cancel();
      transitionTo(initialState(newLeaderId));
      recordNamedLeader();
      stepListener.run();
    }
  }

  private void recordNamedLeader() {
    if (leaderId >= 0) {
      lastNamedLeader =
          new SeenLeader(leaderId, leaderEpoch(), UNKNOWN, context().clock().monotonicMs(), false);
    }
  }

  public int leaderId() {
    return leaderId;
  }

  /** Whether a Fetch response in this epoch has shown that the log is a prefix of the leader's. */
  public boolean matchesLeader() {
    return isPrefixOfLeader && !marks().differs();
  }

  /** Whether a truncation is in progress. */
  public boolean isTruncating() {
    return state == State.TRUNCATING || truncation.isWriting();
  }

  /**
   * Removes the records from {@code offset} on and keeps them as a lost tail. Either a mirror's
   * source has lost them, or a majority of the replicas has shown them to be wrong and this one is
   * outside ISR and ELR.
   */
  public void discardFrom(long offset) throws IOException {
    if (!isStopped() && !isTruncating() && log().failure() == null) {
      truncation.truncateTo(offset);
      stepListener.run();
    }
  }

  /** Like {@link #discardFrom}, but also removes the records below {@code offset}. */
  public void emptyKeepingFrom(long offset) throws IOException {
    if (!isStopped() && !isTruncating() && log().failure() == null) {
      truncation.emptyKeepingFrom(offset);
    }
  }

  /** Empties the log of a mirror whose source has deleted everything up to {@code offset}. */
  public void restartAt(long offset) {
    if (!isStopped() && !isTruncating() && log().failure() == null) {
      truncation.truncateFullyAndStartAt(offset);
    }
  }

  /** Applies the leader's high watermark from a read point of the current leader epoch. */
  public void onLeaderHighWatermark(long offset) {
    if (isPrefixOfLeader && log().failure() == null) {
      leaderHighWatermark = Math.max(leaderHighWatermark, offset);
      advanceHighWatermark();
    }
  }

  /** The last reported log end offset of a leader; null if none was reported. */
  public @Nullable SeenLeader seenLeader() {
    return lastSeenLeader;
  }

  /**
   * The last leader that the metadata named, with its log end offset if it reported one in that
   * epoch; null if the metadata never named a leader.
   */
  @Nullable SeenLeader previousLeader() {
    boolean isSeenInEpoch =
        lastSeenLeader != null
            && lastNamedLeader != null
            && lastSeenLeader.leaderEpoch() == lastNamedLeader.leaderEpoch();
    return isSeenInEpoch ? lastSeenLeader : lastNamedLeader;
  }

  /**
   * Sets the listener to run when {@link #step} changes, except in a call that returns the new
   * step.
   */
  public void setStepListener(Runnable listener) {
    stepListener = listener;
  }

  // --- requests ---

  /** Returns the next action that the fetcher must take. */
  public FollowerStep step() {
    if (state == State.FETCHING && !isWriting() && isOutOfSpace()) {
      return FollowerStep.POLL_LOG_START;
    }
    if (isStopped() || log().failure() != null) {
      return FollowerStep.NONE;
    }
    if (isWriting() || state == State.TRUNCATING) {
      return hasWriteFailed ? FollowerStep.AWAIT_RETRY : FollowerStep.AWAIT_TRUNCATION;
    }
    if (state == State.FETCHING && bytesAwaitingRoll > 0) {
      return FollowerStep.AWAIT_ROLL;
    }
    if (state == State.FETCHING && storedEndOffset() < log().logEndOffset()) {
      return FollowerStep.AWAIT_SYNC;
    }
    if (state == State.FETCHING && pace != null && pace.isPaused()) {
      return FollowerStep.AWAIT_WRITE_BACK;
    }
    if (state == State.FETCHING && hold == FetchHold.HELD) {
      return FollowerStep.AWAIT_RELEASE;
    }
    return state == State.FETCHING && !hasAskedForProducers && EarlierProducers.mayBeLacking(this)
        ? FollowerStep.FETCH_PRODUCERS
        : state.step;
  }

  private boolean isOutOfSpace() {
    return log().failure() == null ? lacksSpaceToTruncate : log().status().isOutOfSpace();
  }

  /** Whether the leader may count this log's end offset. */
  boolean hasFetchedInEpoch() {
    return lastFetchEpoch == leaderEpoch();
  }

  private boolean isWriting() {
    return truncation.isWriting() || isWritingState;
  }

  public FetchHold hold() {
    return hold;
  }

  /**
   * Pauses this follower's fetching, allows a single fetch, or resumes it. To the leader, a paused
   * follower just looks slow.
   */
  public void hold(FetchHold next) {
    hold = next;
    stepListener.run();
  }

  /** The position for the next request. Must not be called while the follower awaits a sync. */
  public FetchPosition position() {
    if (step() == FollowerStep.AWAIT_SYNC) {
      throw new IllegalStateException(
          log().id()
              + " is synced only up to offset "
              + storedEndOffset()
              + " and cannot report a fetch offset");
    }
    if (log().failure() == null) {
      lastFetchEpoch = leaderEpoch();
    }
    return new FetchPosition(
        leaderId,
        leaderEpoch(),
        log().logEndOffset(),
        log().epochs().latestEpoch(),
        durableStart.offset(),
        highWatermark(),
        marks().verifiedOffset(),
        log().manifest().loaded().compaction().mark());
  }

  private boolean isCurrent(FetchPosition requested) {
    return !isStopped()
        && requested.leaderEpoch() == leaderEpoch()
        && requested.leaderId() == leaderId
        && requested.fetchOffset() == log().logEndOffset()
        && requested.lastFetchedEpoch() == log().epochs().latestEpoch();
  }

  // --- responses ---

  /**
   * Handles the response to a fetch from {@code requested}. The response is ignored as outdated if
   * the follower's epoch or position has changed since (KAFKA-7786, KAFKA-13207).
   *
   * @return the next step
   * @throws IOException if the disk failed; the log then rejects appends
   */
  public FollowerStep onFetchResponse(FetchPosition requested, LeaderResponse response)
      throws IOException {
    if (!isCurrent(requested)
        || isWriting()
        || bytesAwaitingRoll > 0
        || state != State.FETCHING
        || hold == FetchHold.HELD) {
      Probe.OUTDATED_FETCH_ANSWER.reached();
      return step();
    }
    if (hold == FetchHold.ONE_FETCH) {
      hold = FetchHold.HELD;
    }
    EpochEnd diverging = response.diverging();
    if (response.error() == Errors.OFFSET_OUT_OF_RANGE && diverging != null) {
      // First truncate the records that the leader never had, saving them as a lost tail. The rest
      // of this log is not lost data: the leader had those records and has deleted them.
      return onDiverging(requested, diverging);
    }
    if (response.error() != Errors.NONE) {
      return onError(response.error());
    }
    recordLeaderEndOffset(response.logEndOffset(), false);
    return diverging != null ? onDiverging(requested, diverging) : onRecords(requested, response);
  }

  private FollowerStep onError(Errors error) {
    switch (error) {
      case OFFSET_OUT_OF_RANGE -> transitionTo(State.LISTING_OFFSETS);
      case FENCED_LEADER_EPOCH -> transitionTo(State.AWAITING_METADATA);
      // The leader's metadata is behind, or the leader is gone. Both are transient.
      default -> {
        return FollowerStep.BACK_OFF;
      }
    }
    return step();
  }

  private void recordLeaderEndOffset(long logEndOffset, boolean copiedAll) {
    if (logEndOffset >= 0) {
      long nowMs = context().clock().monotonicMs();
      lastSeenLeader = new SeenLeader(leaderId, leaderEpoch(), logEndOffset, nowMs, copiedAll);
    }
  }

  private FollowerStep onRecords(FetchPosition requested, LeaderResponse response)
      throws IOException {
    ByteBuffer records = response.records();
    boolean hasRecords = records != null && records.hasRemaining();
    long leaderStart = response.logStartOffset();
    if (hasRecords && !response.range().matches(requireNonNull(records), requested)) {
      LOG.warn(
          "[Partition {}] Dropped a Fetch response from broker {} whose batches do not match the announced leader epochs or offsets. Its log was truncated meanwhile, or is damaged",
          log().id(),
          leaderId);
      return FollowerStep.BACK_OFF;
    }
    FollowerStep instead =
        new FollowerCompaction(this, truncation)
            .beforeAppend(requested, response, hasRecords && !sharesPurgeMark);
    if (instead != null) {
      return instead;
    }
    sharesPurgeMark |= response.purged() != null;
    if ((!isPrefixOfLeader && !response.epochVerified() && truncation.cannotBeCompared(leaderStart))
        || (hasRecords && truncation.isAllBelow(leaderStart, requireNonNull(records)))) {
      truncation.truncateFullyAndStartAt(leaderStart); // the records are fetched again afterwards
      return step();
    }
    isPrefixOfLeader = true;
    deleteAllIfBelow(leaderStart);

    try {
      if (hasRecords && !append(requireNonNull(records), response)) {
        return log().failure() == null ? FollowerStep.BACK_OFF : step();
      }
    } catch (SegmentRollingException e) {
      LeaderResponse kept = response.withCopyOf(requireNonNull(records));
      log().rolls().afterRoll(() -> onRolled(requested, kept));
      bytesAwaitingRoll = records.remaining();
      return step();
    }
    leaderHighWatermark = response.highWatermark();
    advanceHighWatermark();
    advanceLogStart(response.logStartOffset());
    persistLogStart();
    Promotion.follow(this, response.logEndOffset() == log().logEndOffset());
    if (response.finalEnd() && response.logEndOffset() == log().logEndOffset()) {
      recordLeaderEndOffset(response.logEndOffset(), true);
    }
    return step();
  }

  /** Suspends fetching while the manifest or the {@link EarlierProducers} are written. */
  void beginStateWrite() {
    isWritingState = true;
    hasWriteFailed = false;
  }

  /** The truncation or manifest could not be written, and a timer retries it. */
  void awaitRetry() {
    hasWriteFailed = true;
    stepListener.run();
  }

  void endStateWrite() {
    isWritingState = false;
    stepListener.run();
  }

  private boolean append(ByteBuffer records, LeaderResponse response)
      throws SegmentRollingException, IOException {
    long committedEndOffset = response.highWatermark();
    ArrivalSource arrivals = ArrivalSource.of(response.range().arrivals());
    int bytes = records.remaining();
    boolean wasEmpty = log().sizeInBytes() == 0;
    try {
      // After its single fetch, a held follower would ignore the response that has waited.
      AppendResult result = log().appendReplicated(records, arrivals, hold == FetchHold.NONE);
      if (result.lastOffset() >= 0) {
        long offsets = result.lastOffset() - result.baseOffset() + 1;
        countAppended(offsets, bytes);
        updatePace(offsets, bytes, committedEndOffset);
        if (wasEmpty
            && result.baseOffset() < committedEndOffset
            && !context().repairs().isElectable(log().id())) {
          marks().setCopied(new Copied(committedEndOffset, leaderId));
        } else if (result.baseOffset() < marks().copied().endOffset()) {
          marks().setCopied(marks().copied().plus(result.baseOffset(), leaderId));
        }
      }
      syncIfDue();
      return true;
    } catch (SegmentRollingException e) {
      throw e;
    } catch (AppendRejectedException e) {
      LOG.error(
          "[Partition {}] Rejected records from leader {}: {}",
          log().id(),
          leaderId,
          e.getMessage());
      return false;
    }
  }

  private void updatePace(long offsets, int bytes, long committedEndOffset) {
    if (log().logEndOffset() >= committedEndOffset) {
      pace = null;
      return;
    }
    if (pace == null) {
      pace = new CatchUpPace(this, () -> stepListener.run());
    }
    pace.onCopied(offsets, bytes, committedEndOffset);
  }

  /** The size of the records that are kept in memory until the log has rolled. */
  public int bytesAwaitingRoll() {
    return bytesAwaitingRoll;
  }

  private void onRolled(FetchPosition requested, LeaderResponse response) {
    bytesAwaitingRoll = 0;
    if (isStopped()) {
      return;
    }
    runLogged(() -> {
      if (log().failure() == null) {
        FollowerStep _ = onFetchResponse(requested, response);
      }
    });
  }

  /**
   * Checkpoints the log start offset if it has advanced. Only a durable log start offset is
   * reported to the leader, because the leader relies on it to complete DeleteRecords requests.
   */
  private void persistLogStart() {
    if (log().logStartOffset() > durableStart.offset()) {
      durableStart.persist(
          log(),
          context().checkpoints(),
          () -> context().timers().schedule(0, this::onLogStartDurable));
    }
  }

  /** Frees the space as soon as the leader has, not only at the next retention check. */
  private void onLogStartDurable() {
    stepListener.run();
    if (state == State.FETCHING && !isWriting()) {
      ReplicaRetention.deleteBelowStart(this, Math.min(highWatermark(), log().logEndOffset() - 1));
    }
  }

  /**
   * Rolls if the leader has deleted the whole log, before new records make its last segment stay.
   */
  private void deleteAllIfBelow(long leaderStartOffset) throws IOException {
    if (leaderStartOffset == log().logEndOffset() && log().sizeInBytes() >= MIN_ROLL_BYTES) {
      onLeaderHighWatermark(leaderStartOffset);
      advanceLogStart(leaderStartOffset);
      ReplicaRetention.deleteBelowStart(this, highWatermark());
    }
  }

  /** Handles the result of {@link FollowerStep#POLL_LOG_START}, which is null after an error. */
  public void onLeaderLogStart(FetchPosition requested, @Nullable PolledLeader leader) {
    boolean isAwaited = isCurrent(requested) && step() == FollowerStep.POLL_LOG_START;
    lacksSpaceToTruncate = false;
    if (isAwaited && leader != null) {
      runLogged(() -> new FullDiskFollower(this, truncation).onLeaderLogStart(leader));
    }
  }

  void advanceLogStart(long leaderStartOffset) throws IOException {
    long start = Math.min(leaderStartOffset, highWatermark());
    if (start > log().logStartOffset()) {
      try {
        log().retention().advanceLogStartOffset(start, highWatermark());
      } catch (LogOffsetOutOfRangeException e) {
        throw new IllegalStateException(start + " is at most " + highWatermark(), e);
      }
    }
  }

  /**
   * Advances to the leader's high watermark from the last response, capped at the stored end
   * offset. A new leader's high watermark may be lower than this replica's, which never decreases
   * except in a truncation.
   */
  private void advanceHighWatermark() {
    long offset =
        Math.max(log().logStartOffset(), Math.min(storedEndOffset(), leaderHighWatermark));
    if (offset > highWatermark()) {
      setHighWatermark(offset);
      notifyListeners();
    }
  }

  @Override
  void onSynced() {
    advanceHighWatermark();
    truncation.onSynced();
    if (pace != null) {
      pace.onSynced();
    }
    if (syncsBeforeAcknowledging()) {
      stepListener.run();
    }
  }

  // --- truncation ---

  private FollowerStep onDiverging(FetchPosition requested, EpochEnd leaderEpochEnd)
      throws IOException {
    if (leaderEpochEnd.isUndefined() || leaderEpochEnd.endOffsetExclusive() < 0) {
      LOG.warn(
          "[Partition {}] Leader {} reported divergence without an epoch", log().id(), leaderId);
      return FollowerStep.BACK_OFF; // an unknown epoch is not a divergence (KAFKA-9840)
    }
    truncation.truncateDiverged(Divergence.truncationOffset(log(), leaderEpochEnd));
    if (state == State.FETCHING && isCurrent(requested)) {
      LOG.error(
          "[Partition {}] Leader {} reported divergence at {}, but there is nothing to truncate at {}",
          log().id(),
          leaderId,
          leaderEpochEnd,
          requested);
      return FollowerStep.BACK_OFF;
    }
    return step();
  }

  /** A change to the log that no caller waits for. */
  interface LogAction {
    void run() throws IOException;
  }

  /**
   * Suspends fetching, and runs {@code emptyLog} once the leader is known to have an intact copy.
   */
  void afterSourceCheck(LogAction emptyLog) {
    int epoch = leaderEpoch();
    transitionTo(State.CHECKING_SOURCE);
    context()
        .repairs()
        .checkSource(
            this,
            () ->
                state == State.CHECKING_SOURCE
                    && leaderEpoch() == epoch
                    && log().status().isScannable(),
            () -> {
              transitionTo(State.FETCHING);
              runLogged(emptyLog);
            });
  }

  private void runLogged(LogAction action) {
    try {
      action.run();
    } catch (IOException e) {
      LOG.error("[Partition {}] Replication failed: {}", log().id(), e.getMessage());
    } finally {
      stepListener.run();
    }
  }

  /** Suspends fetching until the truncation that has just started ends. */
  void awaitTruncation() {
    transitionTo(State.TRUNCATING);
    hasWriteFailed = false;
  }

  /** The log was truncated. Fetching resumes once the truncation is durable. */
  void onTruncated() {
    marks().onTruncated();
    hasAskedForProducers = false;
    Promotion.follow(this, false);
    transitionTo(State.FETCHING);
    setHighWatermark(clampToLog(highWatermark()));
    deleteRemovedFiles(0); // the records that replace them may need the space
  }

  void onCheckpointLowered() {
    durableStart.onTruncated();
  }

  void onTruncationEnded() {
    persistLogStart();
    stepListener.run();
  }

  /**
   * Resumes fetching after a failed truncation, so that the leader reports the divergence again.
   */
  void onTruncationFailed(boolean isDiskFull) {
    if (state == State.TRUNCATING) {
      lacksSpaceToTruncate = isDiskFull;
      transitionTo(State.FETCHING);
      stepListener.run();
    }
  }

  /** See {@link FollowerTruncation#defers}. */
  boolean defersUntilTruncated(@Nullable Runnable action) {
    return truncation.defers(action);
  }

  /**
   * Handles the leader's log start and end offsets, after {@link FollowerStep#LIST_OFFSETS}. A log
   * that ends below the leader's start offset is emptied and restarts there. A log that ends above
   * the leader's end offset is truncated to it, which happens if neither log has epochs.
   */
  public FollowerStep onLeaderOffsets(FetchPosition requested, long startOffset, long endOffset)
      throws IOException {
    if (!isCurrent(requested) || state != State.LISTING_OFFSETS) {
      return step();
    }
    transitionTo(State.FETCHING);
    if (log().logEndOffset() < startOffset) {
      truncation.truncateFullyAndStartAt(startOffset);
    } else if (endOffset < log().logEndOffset()) {
      truncation.truncateDiverged(endOffset);
    } else {
      // The fetch offset should be in range now. If it is still rejected, the backoff prevents a
      // request storm.
      return FollowerStep.BACK_OFF;
    }
    return step();
  }

  /** Handles the result of {@link FollowerStep#FETCH_PRODUCERS}. */
  public FollowerStep onEarlierProducers(FetchPosition requested, byte[] snapshot)
      throws IOException {
    if (isCurrent(requested) && step() == FollowerStep.FETCH_PRODUCERS) {
      EarlierProducers.store(this, snapshot);
      hasAskedForProducers = true;
    }
    return step();
  }

  /** The ListOffsets request failed, so the follower fetches again after a backoff. */
  public void onListOffsetsFailed(FetchPosition requested) {
    if (isCurrent(requested) && state == State.LISTING_OFFSETS) {
      transitionTo(State.FETCHING);
    }
  }

  @Override
  void onSyncFailed() {
    stepListener.run();
  }

  @Override
  void onStopped() {
    truncation.cancel();
    transitionTo(State.STOPPED);
  }

  /**
   * The leader may have the offset, so the consumer must retry and not reset its position
   * (KIP-392).
   */
  @Override
  Errors errorBeyondLogEnd() {
    return Errors.OFFSET_NOT_AVAILABLE;
  }
}

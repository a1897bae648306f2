package dev.tidemark.replica;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.log.AppendResult;
import dev.tidemark.log.EpochEnd;
import dev.tidemark.log.OffsetOutOfRange;
import dev.tidemark.log.PurgeMark;
import dev.tidemark.log.RefusedAppend;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The follower role of a partition, which replicates the leader's log. The follower fetches from its log end offset and sends the epoch of its last record. The leader returns either the next records or the end offset of that epoch in its own log, and the follower truncates accordingly. It never truncates to its own high watermark (KIP-101), because any record that the leader has not contradicted may have been acknowledged.
 *
 * <p>This class sends nothing. Its fetcher calls {@link #step()} for the next action, and passes in each response together with the position of the request.
 */
public final class PartitionFollower extends PartitionReplica {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionFollower.class);
  private static final long UNKNOWN = -1;
  private static final long ADOPT_RETRY_MS = 1_000;

  private final FollowerTruncation truncation = new FollowerTruncation(this);

  private final DurableLogStart durableStart = new DurableLogStart();
  private int leaderId;
  private long leaderHighWatermark = UNKNOWN;
  private @Nullable SeenLeader seen;
  private @Nullable SeenLeader named;
  private FollowerStep need;
  private FetchHold hold = FetchHold.NONE;
  private boolean isAdoptingMark;
  private Runnable attention = () -> {};

  /** Whether a response in this leader epoch has shown that this log is a prefix of the leader's. */
  private boolean compared;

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
    this.need = needWith(leaderId);
    nameLeader();
    syncRest();
    persistLogStart();
  }

  private static FollowerStep needWith(int leader) {
    return leader < 0 ? FollowerStep.AWAIT_METADATA : FollowerStep.FETCH;
  }

  /** Syncs any unsynced records, which do not count on a topic that syncs before acknowledging. */
  private void syncRest() {
    if (syncsBeforeAcknowledging() && log().syncedEndOffset() < log().logEndOffset()) {
      startFlush();
    }
  }

  /** Starts any sync that the new config requires. */
  @Override
  void onSettings() {
    syncRest();
    attention.run();
  }

  /** Follows another leader, or the same one in a newer epoch. Ignored unless the epoch is newer. */
  public void onLeader(int newLeaderId, int newLeaderEpoch) {
    if (newLeaderEpoch > leaderEpoch() && !isStopped()) {
      setLeaderEpoch(newLeaderEpoch);
      leaderId = newLeaderId;
      leaderHighWatermark = UNKNOWN;
      compared = false;
      truncation.cancel();
      need = needWith(newLeaderId);
      nameLeader();
      attention.run();
    }
  }

  private void nameLeader() {
    if (leaderId >= 0) {
      named =
          new SeenLeader(leaderId, leaderEpoch(), UNKNOWN, context().clock().monotonicMs(), false);
    }
  }

  public int leaderId() {
    return leaderId;
  }

  /** Whether a Fetch response in this epoch has shown that the log is a prefix of the leader's. */
  public boolean matchesLeader() {
    return compared && !marks().differs();
  }

  /** Whether a truncation is in progress. */
  public boolean isTruncating() {
    return need == FollowerStep.AWAIT_CUT || truncation.isWriting();
  }

  /**
   * Removes the records from {@code offset} on, which a majority of the replicas has shown to be
   * wrong, and keeps them as a lost tail. The replica must be outside ISR and ELR.
   */
  public void discardFrom(long offset) throws IOException {
    if (!isStopped() && !isTruncating() && log().failure() == null) {
      truncation.truncateTo(offset);
      attention.run();
    }
  }

  /** Applies a high watermark of the current leader epoch that came with a read point. */
  public void onLeaderHighWatermark(long offset) {
    if (compared && log().failure() == null) {
      leaderHighWatermark = Math.max(leaderHighWatermark, offset);
      advanceHighWatermark();
    }
  }

  /** The last reported log end offset of a leader; null if none was reported. */
  public @Nullable SeenLeader seenLeader() {
    return seen;
  }

  /** The last leader that the metadata named, with its log end offset if it reported one in that epoch; null if the metadata never named a leader. */
  @Nullable SeenLeader leaderBefore() {
    boolean heard = seen != null && named != null && seen.leaderEpoch() == named.leaderEpoch();
    return heard ? seen : named;
  }

  /** Sets the listener to run when {@link #step} changes, except in a call that returns the new step. */
  public void onAttention(Runnable listener) {
    attention = listener;
  }

  // --- requests ---

  /** Returns the next action that the fetcher must take. */
  public FollowerStep step() {
    if (isStopped() || log().failure() != null) {
      return FollowerStep.NONE;
    }
    if (truncation.isWriting() || isAdoptingMark) {
      return FollowerStep.AWAIT_CUT;
    }
    if (need == FollowerStep.FETCH && heldEndOffset() < log().logEndOffset()) {
      return FollowerStep.AWAIT_SYNC;
    }
    return need == FollowerStep.FETCH && hold == FetchHold.HELD ? FollowerStep.AWAIT_RELEASE : need;
  }

  public FetchHold hold() {
    return hold;
  }

  /** Holds, steps or releases this follower. To the leader, a held follower is a slow one. */
  public void hold(FetchHold next) {
    hold = next;
    attention.run();
  }

  /** The position for the next request. Must not be called while the follower awaits a sync. */
  public FetchPosition position() {
    if (step() == FollowerStep.AWAIT_SYNC) {
      throw new IllegalStateException(
          log().id() + " is synced only up to offset " + heldEndOffset() + " and cannot report a fetch offset");
    }
    return new FetchPosition(
        leaderId,
        leaderEpoch(),
        log().logEndOffset(),
        log().latestEpoch(),
        durableStart.offset(),
        highWatermark(),
        marks().verifiedOffset());
  }

  private boolean isCurrent(FetchPosition asked) {
    return !isStopped()
        && asked.leaderEpoch() == leaderEpoch()
        && asked.leaderId() == leaderId
        && asked.fetchOffset() == log().logEndOffset()
        && asked.lastFetchedEpoch() == log().latestEpoch();
  }

  // --- responses ---

  /**
 * Handles the response to a fetch from {@code requested}. The response is ignored as outdated if the follower's epoch or position has changed since (KAFKA-7786, KAFKA-13207).
 *
 * @return the next step
 * @throws IOException if the disk failed; the log then rejects appends
 */
  public FollowerStep onAnswer(FetchPosition asked, LeaderAnswer answer) throws IOException {
    if (!isCurrent(asked)
        || truncation.isWriting()
        || isAdoptingMark
        || need != FollowerStep.FETCH
        || hold == FetchHold.HELD) {
      Probe.OUTDATED_FETCH_ANSWER.reached();
      return step();
    }
    if (hold == FetchHold.ONE_FETCH) {
      hold = FetchHold.HELD;
    }
    EpochEnd diverging = answer.diverging();
    if (answer.error() == Errors.OFFSET_OUT_OF_RANGE && diverging != null) {
      // First truncate the records that the leader never had, as a lost tail. It had the others and
      // deleted them.
      return onDiverging(asked, diverging);
    }
    if (answer.error() != Errors.NONE) {
      return onError(answer.error());
    }
    noteLeaderEnd(answer.logEndOffset(), false);
    return diverging != null ? onDiverging(asked, diverging) : onRecords(asked, answer);
  }

  private FollowerStep onError(Errors error) {
    switch (error) {
      case OFFSET_OUT_OF_RANGE -> need = FollowerStep.ASK_OFFSETS;
      case FENCED_LEADER_EPOCH -> need = FollowerStep.AWAIT_METADATA;
      // The leader's metadata is behind, or the leader is gone. Both are transient.
      default -> {
        return FollowerStep.BACK_OFF;
      }
    }
    return step();
  }

  private void noteLeaderEnd(long logEndOffset, boolean copiedAll) {
    if (logEndOffset >= 0) {
      long nowMs = context().clock().monotonicMs();
      seen = new SeenLeader(leaderId, leaderEpoch(), logEndOffset, nowMs, copiedAll);
    }
  }

  private FollowerStep onRecords(FetchPosition asked, LeaderAnswer answer) throws IOException {
    ByteBuffer records = answer.records();
    boolean hasRecords = records != null && records.hasRemaining();
    long leaderStart = answer.logStartOffset();
    if (hasRecords && !answer.range().matches(requireNonNull(records), asked)) {
      LOG.warn(
          "[Partition {}] Dropped a Fetch response from broker {} whose batches do not match the announced leader epochs or offsets. Its log was truncated meanwhile, or is damaged",
          log().id(),
          leaderId);
      return FollowerStep.BACK_OFF;
    }
    PurgeNotice purged = answer.purged();
    if (purged != null && !purged.mark().equals(marks().purgeMark())) {
      return onMissedPurge(purged, leaderStart);
    }
    if (purged == null && marks().takeEmptied() && !marks().purgeMark().equals(PurgeMark.NONE)) {
      adopt(PurgeMark.NONE); // the mark referred to records that are gone
      return step();
    }
    if ((!compared && !answer.epochVerified() && cannotBeCompared(leaderStart))
        || (hasRecords && isAllBelow(leaderStart, requireNonNull(records)))) {
      truncation.truncateFullyAndStartAt(leaderStart); // and then fetches these records again
      return step();
    }
    compared = true;

    if (hasRecords && !append(requireNonNull(records))) {
      return log().failure() == null ? FollowerStep.BACK_OFF : step();
    }
    leaderHighWatermark = answer.highWatermark();
    advanceHighWatermark();
    advanceLogStart(answer.logStartOffset());
    persistLogStart();
    if (answer.finalEnd() && answer.logEndOffset() == log().logEndOffset()) {
      noteLeaderEnd(answer.logEndOffset(), true);
    }
    return step();
  }

  /** This log may hold records whose tombstones or abort markers the leader has already removed. */
  private FollowerStep onMissedPurge(PurgeNotice purged, long leaderStartOffset)
      throws IOException {
    if (log().sizeInBytes() == 0) {
      adopt(purged.mark());
    } else if (purged.isCounted()) {
      context().repairs().withdraw(log().id(), leaderEpoch());
      return FollowerStep.BACK_OFF;
    } else {
      Probe.FOLLOWER_MISSED_PURGE.reached();
      LOG.warn(
          "[Partition {}] The log ends at {}, but broker {} has removed tombstones or transaction markers up to {}. Copying the log again from the start",
          log().id(),
          log().logEndOffset(),
          leaderId,
          purged.mark().endOffset());
      if (marks().differs()) {
        truncation.truncateTo(log().logStartOffset()); // it may be the only correct copy
      } else {
        truncation.truncateFullyAndStartAt(leaderStartOffset);
      }
    }
    return step();
  }

  /** Persists the leader's purge mark. This replica lacks what the leader purged, which matters if it becomes leader. */
  private void adopt(PurgeMark mark) {
    isAdoptingMark = true;
    boolean unused = marks().takeEmptied();
    Directory directory = log().folder();
    context()
        .background()
        .run(
            SYNCS,
            () -> {
              mark.write(directory);
              return mark;
            },
            (written, failure) -> {
              if (written != null) {
                marks().setPurgeMark(written);
              } else {
                LOG.error(
                    "[Partition {}] Cannot start copying, because writing the purge mark failed: {}", log().id(), String.valueOf(failure));
              }
              context()
                  .timers()
                  .schedule(
                      written == null ? ADOPT_RETRY_MS : 0,
                      () -> {
                        isAdoptingMark = false;
                        attention.run();
                      });
            });
  }

  /** A leader knows few epochs below its log start offset (DeleteRecords), and none if its log started there. It may therefore be unable to check a follower log that ends at that offset. Such a log must be emptied, or its records could reappear when a crash rolls back its log start offset. */
  private boolean cannotBeCompared(long leaderStartOffset) {
    return log().logEndOffset() == leaderStartOffset && log().sizeInBytes() > 0;
  }

  /** The leader's log start offset may be inside a batch (DeleteRecords), and this log cannot append only part of a batch. If this whole log is below that offset, it can be emptied, and an empty log accepts the whole batch (KAFKA-6975). */
  private boolean isAllBelow(long leaderStartOffset, ByteBuffer records) {
    long end = log().logEndOffset();
    return end == leaderStartOffset
        && log().logStartOffset() < end
        && records.remaining() >= Long.BYTES
        && records.getLong(records.position()) < end;
  }

  private boolean append(ByteBuffer records) throws IOException {
    int bytes = records.remaining();
    try {
      AppendResult result = log().appendReplicated(records);
      if (result.lastOffset() >= 0) {
        countAppended(result.lastOffset() - result.baseOffset() + 1, bytes);
      }
      syncIfDue();
      return true;
    } catch (RefusedAppend e) {
      LOG.error("[Partition {}] Rejected records from leader {}: {}", log().id(), leaderId, e.getMessage());
      return false;
    }
  }

  /**
   * The leader completes DeleteRecords by the reported log start offset, so only a durable one is
   * reported.
   */
  private void persistLogStart() {
    if (log().logStartOffset() > durableStart.offset()) {
      durableStart.persist(
          log(),
          context().checkpoints(),
          () -> context().timers().schedule(0, () -> attention.run()));
    }
  }

  private void advanceLogStart(long leaderStartOffset) throws IOException {
    long start = Math.min(leaderStartOffset, highWatermark());
    if (start > log().logStartOffset()) {
      try {
        log().advanceLogStartOffset(start, highWatermark());
      } catch (OffsetOutOfRange e) {
        throw new IllegalStateException(start + " is at most " + highWatermark(), e);
      }
    }
  }

  /** Follows the leader's high watermark, one response behind and capped at the stored end offset. A new leader's high watermark may be below this replica's, but only a truncation lowers this one. */
  private void advanceHighWatermark() {
    long offset = Math.max(log().logStartOffset(), Math.min(heldEndOffset(), leaderHighWatermark));
    if (offset > highWatermark()) {
      setHighWatermark(offset);
      tellListeners();
    }
  }

  @Override
  void onSynced() {
    advanceHighWatermark();
    truncation.onSynced();
    if (syncsBeforeAcknowledging()) {
      attention.run();
    }
  }

  // --- truncation ---

  private FollowerStep onDiverging(FetchPosition asked, EpochEnd leaders) throws IOException {
    if (leaders.isUndefined() || leaders.endOffsetExclusive() < 0) {
      LOG.warn("[Partition {}] Leader {} reported divergence without an epoch", log().id(), leaderId);
      return FollowerStep.BACK_OFF; // an unknown epoch is not a divergence (KAFKA-9840)
    }
    truncation.truncateDiverged(Divergence.truncationOffset(log(), leaders));
    if (need == FollowerStep.FETCH && isCurrent(asked)) {
      LOG.error(
          "[Partition {}] Leader {} reported divergence at {}, but there is nothing to truncate at {}",
          log().id(),
          leaderId,
          leaders,
          asked);
      return FollowerStep.BACK_OFF;
    }
    return step();
  }

  /** Suspends fetching until the truncation that has just started ends. */
  void awaitTruncation() {
    need = FollowerStep.AWAIT_CUT;
  }

  /** The log was truncated. Fetching resumes once the truncation is durable. */
  void onTruncated() {
    marks().onTruncated();
    need = FollowerStep.FETCH;
    setHighWatermark(withinLog(highWatermark()));
    deleteRemovedFiles();
  }

  void onCheckpointLowered() {
    durableStart.onTruncated();
  }

  void onTruncationEnded() {
    persistLogStart();
    attention.run();
  }

  /** Resumes fetching after a failed truncation, so that the leader reports the divergence again. */
  void onTruncationFailed() {
    if (need == FollowerStep.AWAIT_CUT) {
      need = FollowerStep.FETCH;
      attention.run();
    }
  }

  /** See {@link FollowerTruncation#defers}. */
  boolean defersUntilTruncated(@Nullable Runnable action) {
    return truncation.defers(action);
  }

  /** Handles the leader's log start and end offsets, after {@link FollowerStep#ASK_OFFSETS}. A log that ends below the leader's start offset is emptied and restarts there. A log that ends above the leader's end offset is truncated to it, which happens if neither log has epochs. */
  public FollowerStep onLeaderOffsets(FetchPosition asked, long startOffset, long endOffset)
      throws IOException {
    if (!isCurrent(asked) || need != FollowerStep.ASK_OFFSETS) {
      return step();
    }
    need = FollowerStep.FETCH;
    if (log().logEndOffset() < startOffset) {
      truncation.truncateFullyAndStartAt(startOffset);
    } else if (endOffset < log().logEndOffset()) {
      truncation.truncateDiverged(endOffset);
    } else {
      return FollowerStep.BACK_OFF; // the offset is in range by now; if not, the backoff prevents a request storm
    }
    return step();
  }

  /** The ListOffsets request failed, so the follower fetches again after a backoff. */
  public void onNoLeaderOffsets(FetchPosition asked) {
    if (isCurrent(asked) && need == FollowerStep.ASK_OFFSETS) {
      need = FollowerStep.FETCH;
    }
  }

  @Override
  void onSyncFailed() {
    attention.run();
  }

  @Override
  void onStopped() {
    truncation.cancel();
    need = FollowerStep.NONE;
  }

  /** The leader may have the offset, so the consumer must retry and not reset its position (KIP-392). */
  @Override
  Errors beyondEnd() {
    return Errors.OFFSET_NOT_AVAILABLE;
  }
}

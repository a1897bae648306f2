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
 * A follower of a partition: makes its log the leader's. It asks from the end of its own log and
 * names the epoch of its last record; the leader either sends what follows or tells where that
 * epoch ends there, and the follower cuts its log by that. Nothing else is ever a reason to cut,
 * the own high watermark least of all (KIP-101): what the leader did not disprove may be
 * acknowledged.
 *
 * <p>It sends nothing: whoever owns it asks {@link #step()} what it needs, and hands the answers
 * over together with the position that they answer.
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

  /** An answer of this leader epoch has shown that what is here is the leader's. */
  private boolean compared;

  /**
   * Begins to follow.
   *
   * @param leaderId whom the metadata names, -1 for nobody
   * @param knownHighWatermark what this replica knew in the role before, or the checkpoint's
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

  /** What is in the log and not synced counts for nothing on a topic that syncs. */
  private void syncRest() {
    if (syncsBeforeAcknowledging() && log().syncedEndOffset() < log().logEndOffset()) {
      startFlush();
    }
  }

  /** What they ask to be synced is. */
  @Override
  void onSettings() {
    syncRest();
    attention.run();
  }

  /** Follows another leader, or the same one in a newer epoch; older news is ignored. */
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

  /** Whether records are being removed, so that the log is about to be another. */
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

  /** What was last heard of a leader's log end; null when nothing was. */
  public @Nullable SeenLeader seenLeader() {
    return seen;
  }

  /**
   * The last leader that the metadata named, and what was heard of its log in that epoch, if
   * anything was; null when they named none.
   */
  @Nullable SeenLeader leaderBefore() {
    boolean heard = seen != null && named != null && seen.leaderEpoch() == named.leaderEpoch();
    return heard ? seen : named;
  }

  /** Whom to call when {@link #step} has changed other than by a call that returned it. */
  public void onAttention(Runnable listener) {
    attention = listener;
  }

  // --- asking ---

  /** What it needs now. */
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

  /** From where to ask, and in which state; not while it awaits a sync. */
  public FetchPosition position() {
    if (step() == FollowerStep.AWAIT_SYNC) {
      throw new IllegalStateException(
          log().id() + " is synced up to " + heldEndOffset() + " only, which is no end to tell");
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

  // --- hearing ---

  /**
   * Takes in the answer to a fetch from {@code asked}. One to a question of another epoch or place
   * is ignored: it is old news (KAFKA-7786, KAFKA-13207).
   *
   * @return what is needed next
   * @throws IOException when the disk failed; the log takes no more appends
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
      // What the leader never had goes first, as a lost tail; the rest it had and has deleted.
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
      // The leader does not know yet what this follower knows, or is gone: both pass.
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
          "[Partition {}] Dropped a Fetch response of broker {} whose batches have other leader epochs or offsets than it announced. Its log was truncated meanwhile, or is damaged",
          log().id(),
          leaderId);
      return FollowerStep.BACK_OFF;
    }
    PurgeNotice purged = answer.purged();
    if (purged != null && !purged.mark().equals(marks().purgeMark())) {
      return onMissedPurge(purged, leaderStart);
    }
    if (purged == null && marks().takeEmptied() && !marks().purgeMark().equals(PurgeMark.NONE)) {
      adopt(PurgeMark.NONE); // the mark was of records that are gone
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

  /** This log may hold records that were deleted or aborted by what it can no longer fetch. */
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
          "[Partition {}] Ends at {}, but broker {} has removed tombstones or transaction markers up to {}. It is copied again from the start",
          log().id(),
          log().logEndOffset(),
          leaderId,
          purged.mark().endOffset());
      if (marks().differs()) {
        truncation.truncateTo(log().logStartOffset()); // it may be the only right copy
      } else {
        truncation.truncateFullyAndStartAt(leaderStartOffset);
      }
    }
    return step();
  }

  /** A copy lacks what its source has removed, which matters once it leads. */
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
                    "[Partition {}] Cannot begin to copy: {}", log().id(), String.valueOf(failure));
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

  /**
   * A leader knows few epochs below its log start (DeleteRecords), and none if its own log began
   * there. Whether a log that ends there was once the same it may be unable to tell, so nothing of
   * it may come back, as it would when a crash takes its own log start back.
   */
  private boolean cannotBeCompared(long leaderStartOffset) {
    return log().logEndOffset() == leaderStartOffset && log().sizeInBytes() > 0;
  }

  /**
   * The leader's log start may lie inside a batch (DeleteRecords), of which this log cannot take
   * only the upper part. If all that is here lies below that start nothing of it counts, and an
   * empty log takes the batch whole (KAFKA-6975).
   */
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
      LOG.error("[Partition {}] Broker {}: {}", log().id(), leaderId, e.getMessage());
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

  /**
   * Behind the leader's by the way of one answer, and never beyond what is here. A new leader's may
   * be behind what this replica knows to be committed: that takes nothing back, only a truncation
   * does.
   */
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

  // --- cutting ---

  private FollowerStep onDiverging(FetchPosition asked, EpochEnd leaders) throws IOException {
    if (leaders.isUndefined() || leaders.endOffsetExclusive() < 0) {
      LOG.warn("[Partition {}] Broker {} tells no epoch at all", log().id(), leaderId);
      return FollowerStep.BACK_OFF; // not knowing is no divergence (KAFKA-9840)
    }
    truncation.truncateDiverged(Divergence.truncationOffset(log(), leaders));
    if (need == FollowerStep.FETCH && isCurrent(asked)) {
      LOG.error(
          "[Partition {}] Broker {} tells that its log parts at {}, which leaves {} as it is",
          log().id(),
          leaderId,
          leaders,
          asked);
      return FollowerStep.BACK_OFF;
    }
    return step();
  }

  /** A truncation has begun; nothing is fetched until it has ended. */
  void awaitTruncation() {
    need = FollowerStep.AWAIT_CUT;
  }

  /** The log is shorter now. Fetching goes on once that is durable. */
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

  /** Fetches again after a truncation that failed, so that the leader can ask for it again. */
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

  /**
   * Takes in where the leader's log starts and ends, after {@link FollowerStep#ASK_OFFSETS}. A log
   * that ends before the leader's start has nothing that counts and begins there; one that ends
   * after the leader's end is cut to it, which happens when neither knows epochs.
   */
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
      return FollowerStep.BACK_OFF; // it is inside by now; if not, this must not become a storm
    }
    return step();
  }

  /** The leader's offsets could not be learned: fetch again, after a while. */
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

  /** The leader may have more: the consumer shall ask again, not reset its position (KIP-392). */
  @Override
  Errors beyondEnd() {
    return Errors.OFFSET_NOT_AVAILABLE;
  }
}

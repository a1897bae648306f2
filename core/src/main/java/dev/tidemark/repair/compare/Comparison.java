package dev.tidemark.repair.compare;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.DigestQuery.Kind;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.FollowerProof;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a range of a leader's log with one follower's, in windows from the newest offsets to the
 * oldest, and finds the first difference. It compares batch headers, and the records of a window in
 * which compaction has made those differ. For that, the leader raises its compaction mark no
 * further until both replicas have applied it. Runs once, on the leader's shard.
 */
final class Comparison {
  private static final Logger LOG = LoggerFactory.getLogger(Comparison.class);

  private static final int MAX_ATTEMPTS = 6;
  private static final long INITIAL_BACKOFF_MS = 10;

  private static final long MAX_POLL_MS = 5_000;

  /** The longest that waiting or narrowing delays the next compaction mark. */
  private static final long MAX_HOLD_MS = 120_000;

  /** A stalled cleaner delays the others for at most this fraction of the time. */
  private static final int HELD_FRACTION = 10;

  sealed interface Outcome {}

  /**
   * The logs match from {@code startOffset} on. Lower offsets were not requested, one log has
   * deleted them, or their compaction was canceled.
   *
   * @param isComplete false if some compacted records could not be compared yet
   */
  record Match(long startOffset, boolean isComplete) implements Outcome {}

  /**
   * The logs first differ at {@code offset}, as the two results of {@code query} show. The receiver
   * must release compaction.
   */
  record Difference(long offset, DigestQuery query, RangeDigest own, PeerCall.Result reply)
      implements Outcome {}

  /** No result, because of {@code status} on {@code brokerId}, which is -1 for the leader. */
  record Failure(Status status, int brokerId, long offset) implements Outcome {}

  private final PartitionLeader leader;
  private final FollowerProof follower;
  private final PeerLane lane;
  private final Shard shard;
  private final long endOffset;
  private final Consumer<Outcome> callback;
  private long startOffset;

  /** Everything from here to the end has been compared. */
  private long cursor;

  /** The lowest window of batches that differs. */
  private @Nullable DigestQuery differing;

  private int attempts;

  /** How long a window waits for the cleaners. Once one has waited in vain, the others do not. */
  private long patienceMs;

  private long heldSinceMs;
  private boolean isComplete = true;
  private boolean isKnownToDiffer;
  private boolean isHolding;
  private boolean isNarrowing;

  Comparison(
      PartitionLeader leader,
      FollowerProof follower,
      PeerLane lane,
      Shard shard,
      long startOffset,
      long endOffset,
      long patienceMs,
      Consumer<Outcome> callback) {
    this.patienceMs = patienceMs;
    this.leader = leader;
    this.follower = follower;
    this.lane = lane;
    this.shard = shard;
    this.startOffset = Math.max(startOffset, leader.log().logStartOffset());
    this.endOffset = endOffset;
    this.cursor = endOffset;
    this.callback = callback;
  }

  /** May call back immediately. */
  void start() {
    nextWindow();
  }

  private void nextWindow() {
    release();
    if (cursor <= startOffset) {
      finishWindows();
      return;
    }
    long width = Math.max(1, (long) (PeerLane.MAX_BYTES / bytesPerOffset()));
    DigestQuery window =
        DigestQuery.ofBatches(Math.max(startOffset, cursor - width), cursor, endOffset);
    compare(
        window,
        this::nextWindow,
        (own, reply) -> {
          if (own.firstDifference(reply.digest()) < 0) {
            cursor = window.startOffset();
            nextWindow();
          } else if (own.isCompacted() || reply.digest().isCompacted()) {
            Probe.LIVE_RECORDS_COMPARED.reached();
            heldSinceMs = shard.clock().monotonicMs();
            compareRecords(window.startOffset());
          } else {
            differing = window;
            cursor = window.startOffset();
            nextWindow();
          }
        });
  }

  private double bytesPerOffset() {
    PartitionLog log = leader.log();
    return Math.max(
        1, (double) log.sizeInBytes() / Math.max(1, log.logEndOffset() - log.logStartOffset()));
  }

  private void compareRecords(long windowStart) {
    long from = Math.max(startOffset, windowStart);
    if (from >= cursor) {
      nextWindow();
      return;
    }
    if (!lane.comparesRecords()) {
      skipTo(startOffset);
      return;
    }
    isHolding = true;
    follower.holdCompactionUntil(heldSinceMs + MAX_HOLD_MS);
    long compactedBelow = leader.log().compaction().loaded().mark().compactedBelow();
    DigestQuery query = new DigestQuery(Kind.RECORDS, from, cursor, endOffset, 1, compactedBelow);
    compare(
        query,
        () -> compareRecords(from),
        (own, reply) -> {
          if (own.firstDifference(reply.digest()) < 0) {
            cursor = from;
            nextWindow();
          } else if (!isKnownToDiffer
              && !leader.log().config().compact()
              && from < compactedBelow
              && (own.isRewritten() || reply.digest().isRewritten())) {
            // The mark was canceled, so waiting would not make the records below it comparable.
            startOffset = compactedBelow;
            nextWindow();
          } else if (!isKnownToDiffer
              && (own.isRewritten()
                  || reply.digest().isRewritten()
                  || sourceHorizon() > Math.max(from, compactedBelow))) {
            skipTo(
                startOffset); // healthy replicas can differ until a mark covers what other cleaners
            // removed
          } else {
            narrow(query.forPart(0));
          }
        });
  }

  /**
   * A mirror's replicas may have copied the records below this offset before and after the source
   * compacted them.
   */
  private long sourceHorizon() {
    return leader.link().isPromoted()
        ? leader
            .log()
            .epochs()
            .endOffsetForEpoch(leader.link().firstEpoch() - 1)
            .endOffsetExclusive()
        : leader.sourceHorizon();
  }

  private void awaitCleaners(DigestQuery query, Runnable requery) {
    long nowMs = shard.clock().monotonicMs();
    long waitedMs = nowMs - heldSinceMs;
    if (follower.awaitsCleaners(nowMs)
        && waitedMs < (isKnownToDiffer ? FollowerAudit.Purpose.FULL.patienceMs : patienceMs)) {
      shard.timers().schedule(Math.min(MAX_POLL_MS, INITIAL_BACKOFF_MS + waitedMs / 2), requery);
      return;
    }
    if (follower.awaitsCleaners(nowMs) && waitedMs >= FollowerAudit.Purpose.RECENT.patienceMs) {
      follower.skipCleanersUntil(nowMs + HELD_FRACTION * Math.min(waitedMs, MAX_HOLD_MS));
      LOG.warn(
          "[Partition {}] The compacted records of broker {} are not compared, because its log cleaner or this one has not reached offset {} in {} s. If this repeats, check log.cleaner.enable and log.cleaner.io.max.bytes.per.second",
          leader.log().id(),
          follower.brokerId(),
          query.compactedBelow(),
          waitedMs / 1000);
    }
    patienceMs = 0;
    release();
    // A damaged batch also stops a cleaner, and can be repaired only before the follower is needed.
    compare(
        DigestQuery.ofBatches(query.startOffset(), query.endOffset(), endOffset).forPart(0),
        () -> skipTo(query.startOffset()),
        (own, reply) -> skipTo(query.startOffset()));
  }

  /** A known difference may be in the skipped range, and a match would erase it. */
  private void skipTo(long offset) {
    if (isKnownToDiffer && differing == null) {
      fail(Status.UNAVAILABLE, -1, -1);
    } else {
      isComplete = false;
      cursor = offset;
      nextWindow();
    }
  }

  private void release() {
    if (isHolding) {
      isHolding = false;
      follower.releaseCompaction();
    }
  }

  /** An offset above every record that was committed in this or an earlier epoch. */
  static long committedEndOffset(PartitionLeader leader) {
    return Math.max(leader.highWatermark(), leader.epochStartOffset());
  }

  private void finishWindows() {
    if (differing == null) {
      callback.accept(new Match(startOffset, isComplete));
    } else {
      narrow(differing.forPart(0));
    }
  }

  /**
   * Narrows the difference down to one offset. Fails if a log changes meanwhile; the next
   * comparison starts over.
   */
  private void narrow(DigestQuery query) {
    isNarrowing = true;
    if (isHolding) {
      follower.holdCompactionUntil(shard.clock().monotonicMs() + MAX_HOLD_MS);
    }
    compare(
        query,
        () -> fail(Status.UNAVAILABLE, -1, -1),
        (own, reply) -> {
          RangeDigest theirs = reply.digest();
          int part = own.firstDifference(theirs);
          if (part < 0
              || (query.kind() != Kind.RECORDS && (own.isCompacted() || theirs.isCompacted()))) {
            fail(Status.UNAVAILABLE, -1, -1);
          } else if (query.endOffset() - query.startOffset() > 1) {
            narrow(query.forPart(part));
          } else {
            long offset =
                Math.min(query.startOffset(), Math.min(own.firstOffset(), theirs.firstOffset()));
            callback.accept(new Difference(offset, query, own, reply));
          }
        });
  }

  /**
   * Gets the leader's and the follower's digest.
   *
   * @param requery rebuilds the query after a log has changed
   */
  private void compare(DigestQuery query, Runnable requery, PeerLane.Callback onDigests) {
    long offsets = query.endOffset() - query.startOffset();
    long bytes = (long) (offsets * bytesPerOffset());
    lane.call(
        leader,
        new PeerCall.Digest(query),
        bytes,
        (own, reply) -> {
          RangeDigest theirs = reply.digest();
          if (!leader.isCurrent(follower)) {
            fail(Status.UNAVAILABLE, -1, -1);
          } else if (!LocalDigests.isValid(leader)) {
            retry(requery);
          } else if (own.status() == Status.OK && theirs.status() == Status.OK) {
            attempts = 0;
            isKnownToDiffer = reply.differs();
            follower.setCopied(reply.copied());

            onDigests.onReply(own, reply);
          } else if (own.status() != Status.OK) {
            onNoDigest(own, -1, query, requery, requery);
          } else {
            // Retry with the same horizon, or a slightly lagging follower would never reach it.
            onNoDigest(
                theirs,
                follower.brokerId(),
                query,
                requery,
                () -> compare(query, requery, onDigests));
          }
        });
  }

  private void onNoDigest(
      RangeDigest digest, int brokerId, DigestQuery query, Runnable requery, Runnable repeat) {
    if (digest.status() == Status.UNAVAILABLE) {
      retry(repeat);
    } else if (digest.status() == Status.DELETED && digest.logStartOffset() > query.startOffset()) {
      startOffset = Math.max(startOffset, digest.logStartOffset());
      requery.run();
    } else if (digest.status() == Status.COMPACTING && !isNarrowing) {
      awaitCleaners(query, requery);
    } else {
      fail(digest.status(), brokerId, digest.firstOffset());
    }
  }

  private void retry(Runnable attempt) {
    if (++attempts == MAX_ATTEMPTS) {
      fail(Status.UNAVAILABLE, -1, -1);
    } else {
      shard.timers().schedule(INITIAL_BACKOFF_MS << attempts, attempt);
    }
  }

  private void fail(Status status, int brokerId, long offset) {
    release();
    callback.accept(new Failure(status, brokerId, offset));
  }
}

package dev.tidemark.compare;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.DigestQuery.Kind;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.replica.FollowerProof;
import dev.tidemark.replica.PartitionLeader;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares a range of a leader's log with one follower's, in windows from the newest offsets to the
 * oldest, and finds the first difference. It compares batch headers until it reaches a window in
 * which compaction has made them differ. For that window and all older offsets it compares live
 * records instead. Runs once, on the leader's shard.
 */
final class Comparison {
  private static final int MAX_ATTEMPTS = 6;
  private static final long INITIAL_BACKOFF_MS = 10;

  /**
   * The maximum number of key slices that one comparison checks. If the keys are split into more,
   * the starting slice varies between comparisons.
   */
  private static final int MAX_SLICES = 16;

  sealed interface Outcome {}

  /**
   * The logs match from {@code startOffset} on. Lower offsets were not requested, or one log has
   * deleted them.
   *
   * @param isComplete false if a mirror's compacted records could not be compared yet
   */
  record Match(long startOffset, boolean isComplete) implements Outcome {}

  /** The logs first differ at {@code offset}, as the two results of {@code query} show. */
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
  private int slicesLeft;
  private boolean isComplete = true;
  private boolean isKnownToDiffer;

  /** Whether a cleaner has run on either log, and may have removed records without a key. */
  private boolean wasCleaned;

  Comparison(
      PartitionLeader leader,
      FollowerProof follower,
      PeerLane lane,
      Shard shard,
      long startOffset,
      long endOffset,
      Consumer<Outcome> callback) {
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
            startSlices(0);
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

  private void startSlices(int keyBits) {
    slicesLeft = Math.min(MAX_SLICES, 1 << keyBits);
    nextSlice(keyBits, Math.floorMod(shard.clock().wallMs(), 1 << keyBits));
  }

  private void nextSlice(int keyBits, int slice) {
    if (slicesLeft == 0 || cursor <= startOffset) {
      finishWindows();
      return;
    }
    // The horizon must be above every record that a cleaner may have read.
    long horizon = Math.max(endOffset, committedEndOffset(leader));
    if (leader.sourceHorizon() > horizon) {
      // Waiting would keep the follower out of the ISR, without which the mirror cannot catch up.
      // But a known difference may be in the skipped range, and a match would erase it.
      if (isKnownToDiffer && differing == null) {
        fail(Status.UNAVAILABLE, -1, -1);
      } else {
        isComplete = false;
        finishWindows();
      }
      return;
    }
    Kind kind =
        leader.log().config().compact() || wasCleaned
            ? Kind.LIVE_RECORDS
            : Kind.LIVE_AND_KEYLESS_RECORDS;
    DigestQuery query = new DigestQuery(kind, startOffset, cursor, horizon, 1, keyBits, slice);
    compare(
        query,
        () -> nextSlice(keyBits, slice),
        (own, reply) -> {
          if (kind == Kind.LIVE_AND_KEYLESS_RECORDS && wasCleaned) {
            startSlices(keyBits);
          } else if (own.firstDifference(reply.digest()) >= 0) {
            narrow(query.forPart(0));
          } else {
            slicesLeft--;
            nextSlice(keyBits, (slice + 1) % (1 << keyBits));
          }
        });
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
    compare(
        query,
        () -> fail(Status.UNAVAILABLE, -1, -1),
        (own, reply) -> {
          RangeDigest theirs = reply.digest();
          int part = own.firstDifference(theirs);
          if (part < 0
              || (!query.kind().isOfRecords() && (own.isCompacted() || theirs.isCompacted()))) {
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
    long bytes =
        query.kind().isOfRecords()
            ? leader.log().sizeInBytes()
            : (long) (offsets * bytesPerOffset());
    lane.call(
        leader,
        new PeerCall.Digest(query),
        bytes,
        (own, reply) -> {
          RangeDigest theirs = reply.digest();
          if (!leader.isCurrent(follower)) {
            fail(Status.UNAVAILABLE, -1, -1);
          } else if (!LocalDigests.isValid(leader, query)) {
            retry(
                // The follower may have fetched records that were compacted after the leader's
                // scan.
                requery);
          } else if (own.status() == Status.OK && theirs.status() == Status.OK) {
            attempts = 0;
            isKnownToDiffer = reply.differs();
            wasCleaned |= own.isRewritten() || theirs.isRewritten();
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
    } else if (digest.status() == Status.TOO_MANY_KEYS
        && query.keyBits() < DigestQuery.MAX_KEY_BITS) {
      startSlices(query.keyBits() + 2);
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
    callback.accept(new Failure(status, brokerId, offset));
  }
}

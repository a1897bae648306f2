package dev.tidemark.repair.scrub;

import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.common.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to repair one damaged range. It patches the range from any replica whose batches fit.
 * Failing that, the log is closed for a {@link ClosedLogRepair}, which may end in a copy of the
 * whole replica, but only if it is outside the ISR or the other ISR members meet min ISR. See
 * docs/internals/storage.md. Owned by the data shard.
 */
final class Repair {
  private static final Logger LOG = LoggerFactory.getLogger(Repair.class);

  enum Outcome {
    PATCHED,
    COPYING,
    FAILED
  }

  /** The dependencies shared by all repairs. */
  record Context(
      LocalChecks local,
      PeerChecks peers,
      ReplicaPeers replicas,
      ScrubThrottle throttle,
      RepairMemory memory) {}

  private final Context context;
  private final LocalChecks.Scanned found;
  private final LogId id;
  private final Damage damage;
  private final boolean mayCopy;
  private final Consumer<Outcome> callback;

  /**
   * True if retrying a patch will not help: the damage is too large, another replica's intact
   * batches did not fit, or the log of a source of the copy ends too early.
   */
  private boolean needsCopy;

  Repair(
      Context context,
      LocalChecks.Scanned found,
      Damage damage,
      boolean mayCopy,
      Consumer<Outcome> callback) {
    this.context = context;
    this.found = found;
    this.id = found.log().id();
    this.damage = damage;
    this.mayCopy = mayCopy;
    this.callback = callback;
  }

  void start() {
    needsCopy = damage.bytes() > RangeScan.STEP_BYTES;
    if (needsCopy) {
      considerCopy();
    } else if (context.memory().tryAcquire(damage.bytes())) {
      patchFrom(new ArrayDeque<>(context.replicas().all(id)));
    } else {
      context.throttle().afterMs(RepairMemory.RETRY_MS, this::start);
    }
  }

  private void patchFrom(ArrayDeque<Integer> brokers) {
    Integer broker = brokers.poll();
    if (broker == null) {
      context.memory().release(damage.bytes());
      considerCopy();
    } else {
      collect(broker, damage.startOffset(), new byte[0], () -> patchFrom(brokers));
    }
  }

  /**
   * Collects the batches of the damaged range from one broker, and patches the log with them. This
   * may take several scans, since each scan stops at the end of a segment and the other replica may
   * have rolled at different offsets.
   */
  private void collect(int broker, long offset, byte[] before, Runnable fallback) {
    scanPeer(
        broker,
        new CheckQuery(id.topic(), id.partition(), offset, damage.endOffset(), true),
        check -> {
          // Falls back if that replica is unavailable or has deleted the range. A deleted range is
          // about to be deleted here too.
          if (check == null || check.logStartOffset() >= damage.endOffset()) {
            fallback.run();
            return;
          }
          if (startsWithin(check, offset)) {
            needsCopy = true; // the rest of the range could fit a compacted replica by chance
            fallback.run();
            return;
          }
          byte[] batches = Arrays.copyOf(before, before.length + check.batches().length);
          System.arraycopy(check.batches(), 0, batches, before.length, check.batches().length);
          if (check.nextOffset() < damage.endOffset() && check.isAtLogEnd()) {
            // Any other replica may just be lagging, which says nothing about the need for a copy.
            needsCopy |= context.replicas().sources(id).contains(broker);
            fallback.run();
          } else if (check.nextOffset() < damage.endOffset() && batches.length <= damage.bytes()) {
            collect(broker, check.nextOffset(), batches, fallback);
          } else if (!patch(batches)) {
            needsCopy = true;
            fallback.run();
          }
        });
  }

  /** Whether the other replica may have deleted batches from {@code offset} on. */
  static boolean startsWithin(RangeCheck check, long offset) {
    return check.logStartOffset() > offset
        && (check.batches().length < Long.BYTES
            || ByteBuffer.wrap(check.batches()).getLong() > offset);
  }

  private boolean patch(byte[] batches) {
    return isCurrent()
        && found
            .log()
            .scrubbing()
            .patch(
                found.scan(),
                damage,
                batches,
                found.background(),
                () -> {
                  context.memory().release(damage.bytes());
                  callback.accept(found.log().failure() == null ? Outcome.PATCHED : Outcome.FAILED);
                });
  }

  private void considerCopy() {
    List<Integer> sources = context.replicas().sources(id);
    if (mayCopy && needsCopy && !sources.isEmpty() && isCurrent()) {
      verify(sources, 0, 0, found.log().logEndOffset());
      return;
    }
    if (mayCopy && sources.isEmpty() && context.replicas().leadsOthers(id)) {
      LOG.error(
          "Cannot repair {} at {}: no replica has supplied matching batches, and this leader is kept because the other ISR members do not meet min ISR. Start the other replicas. If they are running, see docs/troubleshoot/partitions.md#when-a-leader-cannot-be-repaired",
          id,
          damage);
    }
    callback.accept(Outcome.FAILED);
  }

  /**
   * Checks that every possible source of the copy is intact wherever this replica may have
   * committed records. The sources are the leader or, if this replica leads, each possible
   * successor.
   *
   * <p>No high watermark bounds those records: under min ISR it may stay below records that an
   * earlier leader has committed. But an ISR member has all of them, so a source is read until its
   * log or this one ends.
   */
  private void verify(List<Integer> sources, int index, long offset, long endOffset) {
    if (index == sources.size()) {
      copyIfStillSpare(sources);
      return;
    }
    scanPeer(
        sources.get(index),
        new CheckQuery(id.topic(), id.partition(), offset, endOffset, false),
        check -> {
          if (check == null || !isCurrent()) {
            callback.accept(Outcome.FAILED);
          } else if (check.nextOffset() < endOffset && !check.isAtLogEnd()) {
            verify(sources, index, check.nextOffset(), endOffset);
          } else if (check.nextOffset() >= found.check().highWatermark()) {
            verify(sources, index + 1, 0, endOffset);
          } else {
            callback.accept(Outcome.FAILED); // the source lacks committed records
          }
        });
  }

  private void copyIfStillSpare(List<Integer> verified) {
    if (isCurrent() && context.replicas().sources(id).equals(verified)) {
      found.log().scrubbing().condemn(damage);
      callback.accept(Outcome.COPYING);
    } else {
      callback.accept(Outcome.FAILED);
    }
  }

  /**
   * Calls back after the throttle delay, with null unless the scan found an intact part of the
   * range or the end of the log.
   */
  private void scanPeer(int broker, CheckQuery query, Consumer<@Nullable RangeCheck> next) {
    context
        .peers()
        .check(
            broker,
            query,
            check -> {
              boolean isIntact =
                  check != null
                      && check.damage() == null
                      && (check.nextOffset() > query.startOffset() || check.isAtLogEnd())
                      && check.topicId().equals(id.topicId().toString());
              context
                  .throttle()
                  .afterReading(
                      check == null ? 0 : check.bytesRead(),
                      () -> next.accept(isIntact ? check : null));
            });
  }

  private boolean isCurrent() {
    return found.log().failure() == null
        && context.local().isHosted(found.log())
        && found.log().scrubbing().isCurrent(found.scan());
  }
}

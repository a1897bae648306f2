package dev.tidemark.repair.scrub;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.ClosedLogScan;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.check.SegmentRange;
import dev.tidemark.log.check.SegmentReplacement;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.logdir.CopySpace;
import dev.tidemark.partition.hosting.LogPatcher;
import dev.tidemark.shard.Failures;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to repair a closed log from its leader: by patching batches where they fit, and
 * otherwise by replacing sealed segments. It waits for the leader and for disk space, since a copy
 * of the whole log would need them too. Owned by the data shard.
 */
final class ClosedLogRepair {
  private static final Logger LOG = LoggerFactory.getLogger(ClosedLogRepair.class);
  private static final long FIRST_BACKOFF_MS = 500;
  private static final int MAX_DOUBLINGS = 3;

  private final ClosedLogRepairs repairs;
  private final Shard shard;
  private final PeerChecks peers;
  private final LogPatcher.Target target;
  private final LogId id;
  private final Directory dir;
  private final Consumer<Boolean> onDone;
  private final CopySpace.Claim space;
  private @Nullable SegmentReplacement unfinished;
  private boolean isRepaired;
  private boolean hasEnded;
  private int waits;

  ClosedLogRepair(
      ClosedLogRepairs repairs,
      Shard shard,
      PeerChecks peers,
      LogPatcher.Target target,
      Consumer<Boolean> onDone) {
    this.repairs = repairs;
    this.shard = shard;
    this.peers = peers;
    this.target = target;
    this.id = target.id();
    this.onDone = onDone;
    this.dir = target.logDir().directory().directory(id.dirName());
    this.space = target.logDir().copySpace().newClaim();
  }

  void start() {
    repairs.takeTurn(
        target.logDir(), () -> run(() -> new ClosedLogScan(id, dir), scan -> replaceLost(scan, 0)));
  }

  private void replaceLost(ClosedLogScan scan, int index) {
    if (index < scan.lostSegments().size()) {
      new Replacing(scan, scan.lostSegments().get(index), () -> replaceLost(scan, index + 1))
          .start();
    } else if (isRepaired) {
      end(!repairs.exceedsLimit(id));
    } else {
      step(scan);
    }
  }

  private void step(ClosedLogScan scan) {
    if (scan.isDone()) {
      end(isRepaired);
    } else {
      run(
          scan::step,
          found -> found.ifPresentOrElse(damage -> onDamage(scan, damage), () -> step(scan)));
    }
  }

  private void onDamage(ClosedLogScan scan, Damage damage) {
    if (repairs.exceedsLimit(id)) {
      end(isRepaired && !target.isCondemned());
    } else if (target.isCondemned()) {
      replaceScanned(scan);
    } else {
      fetchPatch(scan, damage, damage.startOffset(), new byte[0]);
    }
  }

  /** May take several requests, since the leader may have rolled at other offsets. */
  private void fetchPatch(ClosedLogScan scan, Damage damage, long offset, byte[] before) {
    fetch(
        offset,
        damage.endOffset(),
        () -> fetchPatch(scan, damage, damage.startOffset(), new byte[0]),
        check -> {
          byte[] batches = Arrays.copyOf(before, before.length + check.batches().length);
          System.arraycopy(check.batches(), 0, batches, before.length, check.batches().length);
          boolean hasMore =
              check.damage() == null
                  && !check.isAtLogEnd()
                  && check.nextOffset() > offset
                  && check.nextOffset() < damage.endOffset();
          if (Repair.startsWithin(check, offset)) {
            replaceScanned(scan);
          } else if (hasMore && batches.length < Math.min(damage.bytes(), RangeScan.STEP_BYTES)) {
            fetchPatch(scan, damage, check.nextOffset(), batches);
          } else {
            run(() -> scan.patch(damage, batches), fits -> onPatchTried(scan, damage, fits));
          }
        });
  }

  private void onPatchTried(ClosedLogScan scan, Damage damage, boolean fits) {
    if (!fits) {
      replaceScanned(scan);
      return;
    }
    isRepaired = true;
    LOG.warn(
        "Repaired {} at offset {} ({} at position {} of {}) from its leader",
        id,
        damage.startOffset(),
        damage.cause(),
        damage.position(),
        damage.file());
    step(scan);
  }

  private void replaceScanned(ClosedLogScan scan) {
    SegmentRange range = scan.leaveSealedSegment();
    if (range == null) {
      step(scan);
    } else {
      new Replacing(scan, range, () -> step(scan)).start();
    }
  }

  /** Fetches one segment's offsets. */
  private final class Replacing {
    private final ClosedLogScan scan;
    private final SegmentRange range;
    private final Runnable next;
    private long claimedBytes;

    Replacing(ClosedLogScan scan, SegmentRange range, Runnable next) {
      this.scan = scan;
      this.range = range;
      this.next = next;
      this.claimedBytes = range.bytes();
    }

    void start() {
      long nowMs = shard.inApplicationTime().clock().wallMs();
      run(
          () -> scan.startReplacing(range, nowMs),
          segment -> {
            unfinished = segment;
            claim(segment, () -> fetchPart(segment));
          });
    }

    /** Runs before each part, since appends take space meanwhile. A wait holds none. */
    private void claim(SegmentReplacement segment, Runnable onClaimed) {
      long bytes = claimedBytes - segment.bytes();
      run(
          target.work().shared(),
          CopySpace.QUEUE,
          () -> space.tryAcquire(id, bytes, 0),
          fits -> {
            if (fits) {
              onClaimed.run();
            } else {
              abandon(() -> await("disk space, as 'tidemark doctor' explains", this::start));
            }
          });
    }

    private void fetchPart(SegmentReplacement segment) {
      int leaderId = target.leader().getAsInt();
      Runnable again = () -> fetchPart(segment);
      fetch(
          segment.nextOffset(),
          range.endOffset(),
          again,
          part -> {
            if (part.damage() != null) {
              await("its leader, which is damaged at " + part.damage(), again);
            } else {
              claimedBytes = Math.max(claimedBytes, segment.bytes() + part.batches().length);
              claim(segment, () -> add(segment, part, leaderId));
            }
          });
    }

    private void add(SegmentReplacement segment, RangeCheck part, int sourceId) {
      run(
          () -> segment.add(part, sourceId),
          obstacle -> obstacle.ifPresentOrElse(this::onRejected, () -> onAdded(segment)));
    }

    private void onAdded(SegmentReplacement segment) {
      if (segment.nextOffset() < range.endOffset()) {
        fetchPart(segment);
        return;
      }
      Probe.SEGMENT_REPLACED.reached();
      LOG.warn(
          "Repaired {} by replacing {} with {} bytes from its leader",
          id,
          range.fileName(),
          segment.bytes());
      unfinished = null;
      isRepaired = true;
      space.release();
      next.run();
    }

    /** Recovery may still open a log that is not condemned, by truncating what was never synced. */
    private void onRejected(String obstacle) {
      LOG.warn("The leader of {} cannot supply {}: {}", id, range.fileName(), obstacle);
      space.release();
      abandon(target.isCondemned() ? () -> end(false) : next);
    }
  }

  private void fetch(long startOffset, long endOffset, Runnable retry, Consumer<RangeCheck> next) {
    CheckQuery query = new CheckQuery(id.topic(), id.partition(), startOffset, endOffset, true);
    orEnd(() ->
        peers.check(
            target.leader().getAsInt(),
            query,
            check -> {
              if (peers.wasUnsupported()) {
                end(false);
              } else if (check == null || !check.topicId().equals(id.topicId().toString())) {
                await("its leader, which cannot be read", retry);
              } else {
                next.accept(check);
              }
            }));
  }

  /** Lets the directory's other repairs run meanwhile. */
  private void await(String reason, Runnable retry) {
    if (target.leader().getAsInt() < 0) {
      end(isRepaired);
      return;
    }
    if (waits > 1 && Integer.bitCount(waits) == 1) {
      LOG.warn("The repair of {} waits for {}", id, reason);
    }
    long backoffMs = FIRST_BACKOFF_MS << Math.min(waits++, MAX_DOUBLINGS);
    orEnd(() ->
        shard
            .timers()
            .schedule(backoffMs, () -> repairs.takeTurn(target.logDir(), () -> resume(retry))));
    repairs.endTurn(target.logDir());
  }

  /** Fails if an operator has deleted the directory meanwhile, to have it copied. */
  private void resume(Runnable step) {
    run(() -> dir.size(FileNames.EPOCHS), any -> step.run());
  }

  private <T> void run(Background.Work<T> work, Consumer<T> next) {
    run(target.work(), LocalChecks.QUEUE, work, next);
  }

  private <T> void run(
      Background background, String queue, Background.Work<T> work, Consumer<T> next) {
    Consumer<Throwable> onFailure =
        failure -> {
          LOG.warn("Cannot patch {}: {}", id, failure.toString());
          end(false); // after a failed sync, a repair may be only in the page cache
        };
    Consumer<T> ifWanted =
        result -> {
          if (target.leader().getAsInt() < 0) {
            end(isRepaired);
          } else {
            next.accept(result);
          }
        };
    orEnd(() -> background.run(queue, work, Reply.of(ifWanted, onFailure)));
  }

  /** A step that a bug keeps from starting must not block this replica and all later ones. */
  private void orEnd(Runnable submission) {
    Failures.runOrUndo(submission::run, () -> end(isRepaired));
  }

  private void abandon(Runnable next) {
    SegmentReplacement segment = unfinished;
    unfinished = null;
    if (segment == null) {
      next.run();
      return;
    }
    orEnd(() ->
        target
            .work()
            .run(
                LocalChecks.QUEUE,
                () -> {
                  segment.abandon();
                  return segment;
                },
                Reply.whenDone(failure -> next.run())));
  }

  private void end(boolean mayOpen) {
    if (unfinished != null) {
      abandon(() -> end(mayOpen));
    } else if (!hasEnded) {
      hasEnded = true;
      space.release();
      try {
        onDone.accept(mayOpen);
      } finally {
        repairs.endTurn(target.logDir());
      }
    }
  }
}

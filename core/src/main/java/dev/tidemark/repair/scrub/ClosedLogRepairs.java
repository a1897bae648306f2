package dev.tidemark.repair.scrub;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.ClosedLogScan;
import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Patches logs that cannot be opened with batches from their leaders, so that they need not be
 * copied again. One repair runs at a time. It is not throttled, since it reads less than the copy
 * would. Owned by the data shard.
 */
public final class ClosedLogRepairs {
  private static final Logger LOG = LoggerFactory.getLogger("dev.tidemark.scrub.ClosedLogRepairs");

  /** A log is copied after this many, since its disk may not keep what is written to it. */
  private static final int MAX_RANGES_PER_LOG = 16;

  /** A leader that has just been elected may not serve yet. */
  private static final int MAX_FAILED_REQUESTS = 4;

  private static final long RETRY_MS = 500;

  private final Timers timers;
  private final PeerChecks peers;
  private final ArrayDeque<Attempt> attempts = new ArrayDeque<>(0);
  private final Map<LogId, Integer> rangesFound = new HashMap<>();

  public ClosedLogRepairs(Timers timers, PeerChecks peers) {
    this.timers = timers;
    this.peers = peers;
  }

  /**
   * Starts a repair. Nothing else may use the directory until {@code onDone} has run.
   *
   * @param leader the partition's leader, or -1 to end the repair
   * @param onDone gets true if a patch is durable, so that the log may now open
   */
  public void start(
      LogId id,
      Directory dir,
      Background background,
      IntSupplier leader,
      Consumer<Boolean> onDone) {
    attempts.add(new Attempt(id, dir, background, leader, onDone));
    if (attempts.size() == 1) {
      attempts.element().start();
    }
  }

  private final class Attempt {
    private final LogId id;
    private final Directory dir;
    private final Background background;
    private final IntSupplier leader;
    private final Consumer<Boolean> onDone;
    private boolean hasPatched;
    private int failedRequests;

    Attempt(
        LogId id,
        Directory dir,
        Background background,
        IntSupplier leader,
        Consumer<Boolean> onDone) {
      this.id = id;
      this.dir = dir;
      this.background = background;
      this.leader = leader;
      this.onDone = onDone;
    }

    void start() {
      run(() -> new ClosedLogScan(id, dir), this::step);
    }

    private void step(ClosedLogScan scan) {
      if (scan.isDone()) {
        finish();
      } else {
        run(
            scan::step,
            found -> found.ifPresentOrElse(damage -> onDamage(scan, damage), () -> step(scan)));
      }
    }

    private void onDamage(ClosedLogScan scan, Damage damage) {
      if (rangesFound.merge(id, 1, Integer::sum) > MAX_RANGES_PER_LOG) {
        finish();
      } else {
        fetch(scan, damage, damage.startOffset(), new byte[0]);
      }
    }

    /** May take several requests, since the leader may have rolled at other offsets. */
    private void fetch(ClosedLogScan scan, Damage damage, long offset, byte[] before) {
      CheckQuery query =
          new CheckQuery(id.topic(), id.partition(), offset, damage.endOffset(), true);
      orFinish(
          () ->
              peers.check(
                  leader.getAsInt(),
                  query,
                  check -> {
                    if (check == null || !check.topicId().equals(id.topicId().toString())) {
                      retry(() -> fetch(scan, damage, offset, before));
                      return;
                    }
                    byte[] batches = Arrays.copyOf(before, before.length + check.batches().length);
                    System.arraycopy(
                        check.batches(), 0, batches, before.length, check.batches().length);
                    boolean hasMore =
                        check.damage() == null
                            && !check.isAtLogEnd()
                            && check.nextOffset() > offset
                            && check.nextOffset() < damage.endOffset();
                    if (Repair.startsWithin(check, offset)) {
                      step(scan);
                    } else if (hasMore
                        && batches.length < Math.min(damage.bytes(), RangeScan.STEP_BYTES)) {
                      fetch(scan, damage, check.nextOffset(), batches);
                    } else {
                      patch(scan, damage, batches);
                    }
                  }));
    }

    private void retry(Runnable request) {
      if (++failedRequests == MAX_FAILED_REQUESTS || leader.getAsInt() < 0) {
        finish();
      } else {
        orFinish(() -> timers.schedule(RETRY_MS, request));
      }
    }

    private void patch(ClosedLogScan scan, Damage damage, byte[] batches) {
      run(
          () -> scan.patch(damage, batches),
          fits -> {
            if (fits) {
              hasPatched = true;
              LOG.warn(
                  "Repaired {} at offset {} ({} at position {} of {}) from its leader",
                  id,
                  damage.startOffset(),
                  damage.cause(),
                  damage.position(),
                  damage.file());
            }
            step(scan);
          });
    }

    private <T> void run(Background.Work<T> work, Consumer<T> next) {
      Consumer<Throwable> onFailure =
          failure -> {
            LOG.warn("Cannot patch {}: {}", id, failure.toString());
            hasPatched = false; // after a failed sync, a patch may be only in the page cache
            finish();
          };
      Consumer<T> ifWanted =
          result -> {
            if (leader.getAsInt() < 0) {
              finish();
            } else {
              next.accept(result);
            }
          };
      orFinish(() -> background.run(LocalChecks.QUEUE, work, Reply.of(ifWanted, onFailure)));
    }

    /** A step that a bug keeps from starting must not block this replica and all later ones. */
    private void orFinish(Runnable submission) {
      Failures.runOrUndo(submission::run, this::finish);
    }

    private void finish() {
      if (!attempts.remove(this)) {
        return;
      }
      if (!hasPatched) {
        rangesFound.remove(id);
      }
      Attempt next = attempts.peek();
      try {
        onDone.accept(hasPatched);
      } finally {
        if (next != null) {
          next.start();
        }
      }
    }
  }
}

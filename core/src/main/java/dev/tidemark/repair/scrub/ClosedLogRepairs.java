package dev.tidemark.repair.scrub;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.partition.hosting.LogPatcher;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Gives the {@link ClosedLogRepair}s of each log directory their turns, so that a disk has one part
 * in memory at a time and a hung disk delays no other. They are not throttled, since they read less
 * than a copy would. Owned by the data shard.
 */
public final class ClosedLogRepairs implements LogPatcher {
  /** A log is copied after this many, since its disk may not keep what is written to it. */
  private static final int MAX_RANGES_PER_LOG = 16;

  private final Shard shard;
  private final Supplier<PeerChecks> newPeer;
  private final LeaderSizes sizes;
  private final RepairMemory memory;
  private final Map<LogDirectory, ArrayDeque<Runnable>> turns = new HashMap<>();
  private final Map<LogId, Integer> rangesFound = new HashMap<>();

  public ClosedLogRepairs(Shard shard, Supplier<PeerChecks> newPeer, RepairMemory memory) {
    this.memory = memory;
    this.shard = shard;
    this.newPeer = newPeer;
    this.sizes = new LeaderSizes(shard.timers(), newPeer);
  }

  @Override
  public void patch(Target target, Consumer<Boolean> onDone) {
    new ClosedLogRepair(
            this,
            shard,
            newPeer.get(),
            target,
            isRepaired -> {
              if (!isRepaired) {
                rangesFound.remove(target.id());
              }
              onDone.accept(isRepaired);
            })
        .start();
  }

  @Override
  public void measure(LogId id, int leaderId, LongConsumer onSize) {
    sizes.measure(id, leaderId, onSize);
  }

  /** Counts a damaged range, and returns whether the log has had too many. */
  boolean exceedsLimit(LogId id) {
    return rangesFound.merge(id, 1, Integer::sum) > MAX_RANGES_PER_LOG;
  }

  /**
   * Runs {@code step} once all earlier turns have ended and a part fits in memory, possibly
   * immediately.
   */
  void takeTurn(LogDirectory logDir, Runnable step) {
    ArrayDeque<Runnable> queue = turnsIn(logDir);
    queue.add(step);
    if (queue.size() == 1) {
      startTurn(logDir, step);
    }
  }

  private void startTurn(LogDirectory logDir, Runnable step) {
    if (memory.tryStartTurn(step, logDir)) {
      step.run();
      return;
    }
    // A turn that a bug keeps from asking again must not block all later ones.
    Failures.runOrUndo(
        () -> shard.timers().schedule(RepairMemory.RETRY_MS, () -> startTurn(logDir, step)),
        () -> {
          memory.startTurn(step, logDir);
          step.run();
        });
  }

  void endTurn(LogDirectory logDir) {
    ArrayDeque<Runnable> queue = turnsIn(logDir);
    queue.remove();
    memory.endTurn(logDir);
    if (!queue.isEmpty()) {
      startTurn(logDir, queue.element());
    }
  }

  private ArrayDeque<Runnable> turnsIn(LogDirectory logDir) {
    return turns.computeIfAbsent(logDir, any -> new ArrayDeque<>());
  }
}

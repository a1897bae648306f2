package dev.tidemark.replica;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Flushes busy logs in small steps. Left to the kernel or to a segment's roll, gigabytes would be
 * written at once, which stalls appends and reads for hundreds of milliseconds. One such flush runs
 * at a time, so that a sync which a request waits for queues behind no more than that. Each shard
 * owns one per log directory.
 */
public final class WriteBack {
  /**
   * A transaction waits for several syncs in a row, and each can queue behind a step in the disk.
   * Smaller steps cost more syncs, so they are used only beside transactions.
   */
  private static final int SMALL_STEPS_PER_STEP = 8;

  private static final long SMALL_STEPS_MS = 60_000;

  /** On a disk whose syncs are this slow, the extra ones delay a commit more than large steps. */
  private static final long SLOW_SMALL_STEP_MS = 15;

  private static final int MAX_SLOW_IN_A_ROW = 8;

  private final long stepBytes;
  private final Clock clock;
  private final Set<PartitionReplica> waiting = new LinkedHashSet<>();
  private @Nullable PartitionReplica current;
  private long smallStepsFromMs = Long.MIN_VALUE;
  private long smallStepsUntilMs = Long.MIN_VALUE;
  private boolean isCurrentSmall;
  private long currentStartMs;
  private int slowInARow;

  /** {@code stepBytes} is {@code tidemark.log.writeback.bytes}, where 0 means never. */
  public WriteBack(long stepBytes, Clock clock) {
    this.stepBytes = stepBytes;
    this.clock = clock;
  }

  boolean isStep(long appendedBytes) {
    return stepBytes > 0 && appendedBytes >= stepBytes;
  }

  /** Called when a transaction marker waits for a sync in this shard and log directory. */
  void onMarkerSync() {
    smallStepsUntilMs = clock.monotonicMs() + SMALL_STEPS_MS;
  }

  /** Whether an append from {@code fromBytes} to {@code toBytes} of a step needs an early flush. */
  boolean endsSmallStep(long fromBytes, long toBytes) {
    long smallBytes = stepBytes / SMALL_STEPS_PER_STEP;
    if (smallBytes == 0 || fromBytes / smallBytes == toBytes / smallBytes) {
      return false;
    }
    long nowMs = clock.monotonicMs();
    return smallStepsFromMs <= nowMs && nowMs < smallStepsUntilMs;
  }

  /** A small step never queues, since a replica that catches up would wait behind all of them. */
  void trySmallStep(PartitionReplica replica) {
    if (isIdle()) {
      Probe.TXN_SMALL_WRITE_BACK_STEP.reached();
      currentStartMs = clock.monotonicMs();
      add(replica);
      isCurrentSmall = current != null;
    }
  }

  private void onSmallStepFlushed() {
    long nowMs = clock.monotonicMs();
    slowInARow = nowMs - currentStartMs > SLOW_SMALL_STEP_MS ? slowInARow + 1 : 0;
    if (slowInARow == MAX_SLOW_IN_A_ROW) {
      slowInARow = 0;
      smallStepsFromMs = nowMs + SMALL_STEPS_MS;
    }
  }

  void add(PartitionReplica replica) {
    waiting.add(replica);
    startNext();
  }

  void remove(PartitionReplica replica) {
    waiting.remove(replica);
  }

  /** Called after each of a replica's flushes, whatever its cause and result. */
  void onFlushed(PartitionReplica replica) {
    if (replica == current) {
      if (isCurrentSmall) {
        onSmallStepFlushed();
      }
      current = null;
      startNext();
    }
  }

  private boolean isIdle() {
    return current == null || !current.isFlushing();
  }

  private void startNext() {
    while (isIdle() && !waiting.isEmpty()) {
      isCurrentSmall = false;
      PartitionReplica next = waiting.iterator().next();
      waiting.remove(next);
      next.startFlush();
      current = next.isFlushing() ? next : null;
    }
  }
}

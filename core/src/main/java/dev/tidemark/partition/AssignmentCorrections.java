package dev.tidemark.partition;

import dev.tidemark.env.Timers;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.metadata.Reply;
import java.util.ArrayDeque;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Corrects the directory assignment in the metadata for partitions that were found in a different log directory. Otherwise a later startup without that disk would recreate them empty in the assigned directory. Corrections are sent one at a time, so that thousands of them delay nothing else. Owned by the data shard. */
final class AssignmentCorrections {
  private static final Logger LOG = LoggerFactory.getLogger(AssignmentCorrections.class);

  /** The backoff after a failure. It doubles with each further failure, up to the maximum. */
  static final long FIRST_PAUSE_MS = 500;

  static final long LONGEST_PAUSE_MS = 30_000;

  private final LedPartitionCalls calls;
  private final Predicate<LogId> moves;
  private final Timers timers;
  private final ArrayDeque<Found> waiting = new ArrayDeque<>(0);
  private long pauseMs = FIRST_PAUSE_MS;
  private boolean busy;
  private boolean stopped;

  private record Found(LogId id, LogDirectory folder) {}

  /** {@code isMoving} identifies partitions that are being moved, which report their own directory. */
  AssignmentCorrections(LedPartitionCalls calls, Predicate<LogId> moves, Timers timers) {
    this.calls = calls;
    this.moves = moves;
    this.timers = timers;
  }

  /** Queues a correction if the partition is not in the log directory that the metadata names. */
  void found(AssignedLog assigned, LogDirectory folder) {
    if (!folder.directoryId().equals(assigned.directoryId())) {
      waiting.add(new Found(assigned.id(), folder));
    }
  }

  /** Sends the queued corrections to the controller, without waiting. */
  void tell() {
    if (busy || stopped) {
      return;
    }
    Found next = waiting.poll();
    while (next != null && (!next.folder().holds(next.id()) || moves.test(next.id()))) {
      next = waiting.poll();
    }
    if (next != null) {
      busy = true;
      assign(next);
    }
  }

  private void assign(Found one) {
    calls.assign(
        one.id(),
        one.folder().directoryId(),
        new Reply<>() {
          @Override
          public void succeed(Uuid directoryId) {
            LOG.info("Assigned {} to log directory {}", one.id(), one.folder().directory().path());
            pauseMs = FIRST_PAUSE_MS;
            goOn();
          }

          @Override
          public void fail(Throwable cause) {
            LOG.warn(
                "Failed to assign {} to its log directory {}; retrying in {} ms: {}",
                one.id(),
                one.folder().directory().path(),
                pauseMs,
                cause.getMessage());
            waiting.addLast(one);
            timers.schedule(pauseMs, AssignmentCorrections.this::goOn);
            pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * pauseMs);
          }
        });
  }

  /** Stops sending. The next startup finds the remaining corrections again. */
  void stop() {
    stopped = true;
  }

  private void goOn() {
    busy = false;
    tell();
  }
}

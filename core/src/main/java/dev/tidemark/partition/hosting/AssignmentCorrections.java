package dev.tidemark.partition.hosting;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.membership.LedPartitionCalls;
import java.util.ArrayDeque;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects the directory assignment in the metadata for partitions that were found in a different
 * log directory. Otherwise, if the disk that really holds them were missing at a later startup,
 * they would be recreated empty in the assigned directory. Corrections are sent one at a time, so
 * that even thousands of them do not delay other requests. Owned by the data shard.
 */
final class AssignmentCorrections {
  private static final Logger LOG = LoggerFactory.getLogger(AssignmentCorrections.class);

  /** The backoff after a failure. It doubles with each further failure, up to the maximum. */
  static final long INITIAL_BACKOFF_MS = 500;

  static final long MAX_BACKOFF_MS = 30_000;

  private final LedPartitionCalls calls;
  private final Predicate<LogId> isMoving;
  private final Timers timers;
  private final ArrayDeque<Correction> waiting = new ArrayDeque<>(0);
  private long backoffMs = INITIAL_BACKOFF_MS;
  private boolean busy;
  private boolean stopped;

  private record Correction(LogId id, LogDirectory logDir) {}

  /**
   * {@code isMoving} identifies partitions that are being moved. They are skipped, since the move
   * reports their directory.
   */
  AssignmentCorrections(LedPartitionCalls calls, Predicate<LogId> isMoving, Timers timers) {
    this.calls = calls;
    this.isMoving = isMoving;
    this.timers = timers;
  }

  /** Queues a correction if the partition is not in the log directory that the metadata names. */
  void onFound(AssignedLog assigned, LogDirectory logDir) {
    if (!logDir.directoryId().equals(assigned.directoryId())) {
      waiting.add(new Correction(assigned.id(), logDir));
    }
  }

  /** Sends the queued corrections to the controller, without waiting. */
  void maybeSend() {
    if (busy || stopped) {
      return;
    }
    Correction next = waiting.poll();
    while (next != null && (!next.logDir().holds(next.id()) || isMoving.test(next.id()))) {
      next = waiting.poll();
    }
    if (next != null) {
      busy = true;
      assign(next);
    }
  }

  private void assign(Correction correction) {
    calls.assign(
        correction.id(),
        correction.logDir().directoryId(),
        Reply.of(
            directoryId -> {
              LOG.info(
                  "Assigned {} to log directory {}",
                  correction.id(),
                  correction.logDir().directory().path());
              backoffMs = INITIAL_BACKOFF_MS;
              sendNext();
            },
            cause -> {
              LOG.warn(
                  "Failed to assign {} to its log directory {}; retrying in {} ms: {}",
                  correction.id(),
                  correction.logDir().directory().path(),
                  backoffMs,
                  cause.getMessage());
              waiting.addLast(correction);
              timers.schedule(backoffMs, this::sendNext);
              backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs);
            }));
  }

  /** Stops sending. The next startup finds the remaining corrections again. */
  void stop() {
    stopped = true;
  }

  private void sendNext() {
    busy = false;
    maybeSend();
  }
}

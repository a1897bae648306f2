package dev.tidemark.partition.move;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.FutureLog;
import dev.tidemark.logdir.LogDirectory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up after an aborted {@link LogDirMove}, which leaves the partition in its old log
 * directory. If the metadata may already name the new directory, the partition is assigned to the
 * old one again before the copy is deleted. Owned by the data shard.
 */
final class AbortedMove {
  private static final Logger LOG = LoggerFactory.getLogger(AbortedMove.class);
  private static final long RESTORE_RETRY_MS = 10_000;

  private final Shard shard;
  private final LogDirMoves moves;
  private final LogDirMoves.Port port;
  private final LogId id;
  private final LogDirectory from;
  private final LogDirectory to;
  private final FutureLog copy;

  AbortedMove(
      Shard shard, LogDirMoves moves, LogDirMoves.Port port, LogDirMove move, FutureLog copy) {
    this.shard = shard;
    this.moves = moves;
    this.port = port;
    this.id = move.id();
    this.from = move.from();
    this.to = move.to();
    this.copy = copy;
  }

  /**
   * Assigns the partition to its old directory again. The request is sent immediately, so that it
   * precedes the request of any later move of the partition.
   */
  void assignBack() {
    port.calls()
        .assign(
            id, from.directoryId(), Reply.of(directoryId -> discard(), cause -> restoreLater()));
  }

  /**
   * Schedules another attempt to restore the old assignment. A failed assignment may still have
   * been written to the metadata log, where the next startup would find it. Only a later metadata
   * record removes that doubt, so the attempt first requests a new leader epoch, which always
   * writes one.
   */
  void restoreLater() {
    shard.timers().schedule(RESTORE_RETRY_MS, this::retryRestore);
  }

  private void retryRestore() {
    if (moves.isStopped()) {
      close();
    } else if (moves.isMoving(id)) {
      restoreLater();
    } else if (!from.holds(id) || !port.isAssigned(id)) {
      discard(); // the partition has since moved elsewhere or left this broker
    } else {
      port.calls()
          .renew(
              id,
              Reply.of(
                  leaderEpoch -> {
                    if (moves.isMoving(id)) {
                      restoreLater();
                    } else {
                      assignBack();
                    }
                  },
                  cause -> restoreLater()));
    }
  }

  /** Deletes the copy, unless a newer move to the same directory is replacing it. */
  void discard() {
    if (moves.isMovingTo(id, to)) {
      close();
      return;
    }
    shard
        .background()
        .run(
            LogDirMoves.QUEUE,
            () -> {
              copy.abandon();
              return copy;
            },
            Reply.onFailure(failure ->
                LOG.debug(
                    "Failed to delete the copy of an aborted move; it stays until the next startup: {}",
                    failure.getMessage())));
  }

  /** Closes the copy without deleting its files. */
  void close() {
    shard
        .background()
        .run(
            LogDirMoves.QUEUE,
            () -> {
              copy.close();
              return copy;
            },
            Reply.onFailure(failure ->
                LOG.debug(
                    "Failed to close the copy of an aborted move: {}", failure.getMessage())));
  }
}

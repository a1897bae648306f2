package dev.tidemark.partition;

import dev.tidemark.env.Shard;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.FutureLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.shard.Reply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Undoes a {@link LogDirMove} that has ended in its old directory. If the metadata may name the new
 * directory, the old one is assigned again before the copy is deleted. Owned by the data shard.
 */
final class AbortedMove {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirMove.class);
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

  /** Sends the request immediately, so that it precedes that of any later move of the partition. */
  void assignBack() {
    port.calls()
        .assign(
            id, from.directoryId(), Reply.of(directoryId -> discard(), cause -> restoreLater()));
  }

  /**
   * A failed assignment may still have reached the metadata log's disk, where the next startup
   * would find it. Only a later record resolves that, and a new leader epoch always writes one.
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
      discard(); // another move has ended elsewhere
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
            (done, failure) -> {
              if (failure != null) {
                LOG.debug(
                    "Failed to delete the copy of an aborted move; it stays until the next startup: {}",
                    failure.getMessage());
              }
            });
  }

  /** Keeps the files of the copy. */
  void close() {
    shard
        .background()
        .run(
            LogDirMoves.QUEUE,
            () -> {
              copy.close();
              return copy;
            },
            (done, failure) -> {
              if (failure != null) {
                LOG.debug("Failed to close the copy of an aborted move: {}", failure.getMessage());
              }
            });
  }
}

package dev.tidemark.transaction;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.WaitLimit;
import java.util.ArrayDeque;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.server.common.ProducerIdsBlock;

/**
 * Allocates producer ids from blocks that the controller has reserved. The next block is requested
 * when half of the current one is used, so that producers can also start without a controller.
 * Owned by the data shard.
 */
public final class ProducerIds {
  /** The limit on callers that wait for a block. Further callers get a retriable error. */
  private static final int MAX_WAITING = 10_000;

  private final BlockSource source;
  private final WaitLimit waitLimit;
  private final ArrayDeque<Reply<Long>> waiting = new ArrayDeque<>();
  private ProducerIdsBlock block = ProducerIdsBlock.EMPTY;
  private ProducerIdsBlock spare = ProducerIdsBlock.EMPTY;
  private boolean requestInFlight;

  private boolean isBlockLate;

  public ProducerIds(BlockSource source, WaitLimit waitLimit) {
    this.waitLimit = waitLimit;
    this.source = source;
  }

  /** Supplies blocks; replies on the data shard. */
  @FunctionalInterface
  public interface BlockSource {
    void next(Reply<ProducerIdsBlock> reply);
  }

  /** Requests a block before the first producer needs one. */
  public void prefetch() {
    if (block.equals(ProducerIdsBlock.EMPTY) && spare.equals(ProducerIdsBlock.EMPTY)) {
      requestBlock();
    }
  }

  /** Allocates the next id, immediately or once a block arrives within the wait limit. */
  public void next(Reply<Long> reply) {
    var id = block.claimNextId();
    if (id.isEmpty() && !spare.equals(ProducerIdsBlock.EMPTY)) {
      block = spare;
      spare = ProducerIdsBlock.EMPTY;
      id = block.claimNextId();
    }
    if (id.isPresent()) {
      if (spare.equals(ProducerIdsBlock.EMPTY)
          && id.get() >= block.firstProducerId() + block.size() / 2) {
        requestBlock();
      }
      reply.succeed(id.get());
    } else if (isBlockLate) {
      reply.fail(lateBlock());
    } else if (waiting.size() >= MAX_WAITING) {
      reply.fail(
          new CoordinatorLoadInProgressException(
              "Too many producers are waiting for a producer id"));
    } else {
      waiting.add(reply);
      requestBlock();
    }
  }

  /** Gives up the blocks below {@code id}, whose ids would be replaced again at their next use. */
  void discardBelow(long id) {
    if (block.firstProducerId() < id) {
      block = ProducerIdsBlock.EMPTY;
    }
    if (spare.firstProducerId() < id) {
      spare = ProducerIdsBlock.EMPTY;
    }
  }

  private void requestBlock() {
    if (requestInFlight) {
      return;
    }
    Timers.Timer limit =
        waitLimit.start(() -> {
          isBlockLate = true;
          failWaiting(lateBlock());
        });
    Runnable endRequest =
        () -> {
          limit.cancel();
          requestInFlight = false;
          isBlockLate = false;
        };
    requestInFlight = true; // set before the call, since the source may reply at once
    Reply<ProducerIdsBlock> reply =
        Reply.of(
            next -> {
              endRequest.run();
              spare = next;
              serveWaiting();
            },
            cause -> {
              endRequest.run();
              failWaiting(cause);
            });
    Failures.runOrUndo(() -> source.next(reply), endRequest::run);
  }

  private static RuntimeException lateBlock() {
    return new CoordinatorLoadInProgressException(
        "The controller has not allocated producer ids yet; try again");
  }

  private void failWaiting(Throwable cause) {
    while (!waiting.isEmpty()) {
      waiting.remove().fail(cause);
    }
  }

  private void serveWaiting() {
    int count = waiting.size(); // callers that this block cannot serve wait again
    for (int i = 0; i < count && !waiting.isEmpty(); i++) {
      next(waiting.remove());
    }
  }
}

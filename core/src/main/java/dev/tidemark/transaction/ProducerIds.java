package dev.tidemark.transaction;

import dev.tidemark.env.Reply;
import dev.tidemark.shard.Failures;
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
  private final ArrayDeque<Reply<Long>> waiting = new ArrayDeque<>();
  private ProducerIdsBlock block = ProducerIdsBlock.EMPTY;
  private ProducerIdsBlock spare = ProducerIdsBlock.EMPTY;
  private boolean requestInFlight;

  public ProducerIds(BlockSource source) {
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

  /** Allocates the next id, immediately or once a block arrives. */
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
    } else if (waiting.size() >= MAX_WAITING) {
      reply.fail(
          new CoordinatorLoadInProgressException(
              "Too many producers are waiting for a producer id"));
    } else {
      waiting.add(reply);
      requestBlock();
    }
  }

  private void requestBlock() {
    if (requestInFlight) {
      return;
    }
    requestInFlight = true;
    Reply<ProducerIdsBlock> reply =
        Reply.of(
            next -> {
              requestInFlight = false;
              spare = next;
              serveWaiting();
            },
            cause -> {
              requestInFlight = false;
              while (!waiting.isEmpty()) {
                waiting.remove().fail(cause);
              }
            });
    Failures.runOrUndo(
        () -> source.next(reply),
        () -> requestInFlight = false); // set before the call, since the source may reply at once
  }

  private void serveWaiting() {
    int count = waiting.size(); // callers that this block cannot serve wait again
    for (int i = 0; i < count && !waiting.isEmpty(); i++) {
      next(waiting.remove());
    }
  }
}

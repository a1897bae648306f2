package dev.tidemark.replica;

import java.util.ArrayDeque;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue of pending acknowledgements, each waiting for the log to be committed or synced up
 * to an offset.
 */
final class Acknowledgements {
  // Created on demand, since most partitions never need it.
  private @Nullable ArrayDeque<Waiting> waiting;

  private record Waiting(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {}

  void add(long endOffsetExclusive, WaitingAcknowledgement acknowledgement) {
    if (waiting == null) {
      waiting = new ArrayDeque<>();
    }
    waiting.add(new Waiting(endOffsetExclusive, acknowledgement));
  }

  boolean isEmpty() {
    return waiting == null || waiting.isEmpty();
  }

  /** Completes the acknowledgements that wait for {@code endOffsetExclusive} or a lower offset. */
  void completeUpTo(long endOffsetExclusive) {
    while (waiting != null
        && !waiting.isEmpty()
        && waiting.getFirst().endOffsetExclusive() <= endOffsetExclusive) {
      waiting.removeFirst().acknowledgement().onAcknowledged(Errors.NONE);
    }
  }

  void failAll(Errors error) {
    while (waiting != null && !waiting.isEmpty()) {
      waiting.removeFirst().acknowledgement().onAcknowledged(error);
    }
  }
}

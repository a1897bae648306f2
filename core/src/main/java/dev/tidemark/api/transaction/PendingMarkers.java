package dev.tidemark.api.transaction;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.protocol.batch.TransactionMarker;
import dev.tidemark.shard.Failures;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The marker writes whose result no response has carried yet. A coordinator's retry waits for such
 * a write, and appends nothing. Owned by the data shard.
 *
 * <p>Before transaction version 2, a producer's successive transactions have equal markers. A write
 * is therefore forgotten as soon as its result goes into a response, without which the next
 * transaction cannot start.
 */
final class PendingMarkers {
  /**
   * After this time a retry appends the marker again. By default, a stalled follower has left the
   * ISR by then.
   */
  private static final long KEEP_MS = 60_000;

  /** A coordinator that still needs the result retries sooner. */
  private static final long KEEP_RESULT_MS = 2_000;

  /** A response that has room for the result of a marker. */
  interface Receiver {
    /** False once the response has been sent. */
    boolean isWaiting();

    void accept(Errors result);
  }

  /** A deleted topic ends a transaction without a response, so its successor needs another key. */
  private record Key(Uuid topicId, TransactionMarker marker) {}

  private static final class Write {
    private final long startMs;
    private Receiver receiver;
    private boolean isCommitted;
    private long committedMs;

    Write(long startMs, Receiver receiver) {
      this.startMs = startMs;
      this.receiver = receiver;
    }
  }

  private final BiConsumer<TransactionMarker, Consumer<Errors>> writer;
  private final Clock clock;
  private final Map<Key, Write> writes = new LinkedHashMap<>(); // oldest first

  PendingMarkers(BiConsumer<TransactionMarker, Consumer<Errors>> writer, Clock clock) {
    this.writer = writer;
    this.clock = clock;
  }

  /**
   * Takes the place of an earlier receiver for this marker, whose request the coordinator has given
   * up.
   */
  void write(Uuid topicId, TransactionMarker marker, Receiver receiver) {
    removeExpired();
    Key key = new Key(topicId, marker);
    Write earlier = writes.get(key);
    if (earlier == null
        || (earlier.isCommitted && clock.monotonicMs() - earlier.committedMs > KEEP_RESULT_MS)) {
      start(key, receiver);
    } else {
      Probe.TXN_MARKER_AWAITED_AGAIN.reached();
      earlier.receiver = receiver;
      if (earlier.isCommitted) {
        onResult(key, earlier, Errors.NONE);
      }
    }
  }

  private void start(Key key, Receiver receiver) {
    Write write = new Write(clock.monotonicMs(), receiver);
    writes.remove(key);
    writes.put(key, write);
    Failures.runOrUndo(
        () -> writer.accept(key.marker, result -> onResult(key, write, result)),
        () -> writes.remove(key, write)); // no result will come for a retry to wait for
  }

  private void onResult(Key key, Write write, Errors result) {
    if (result == Errors.NONE && !write.receiver.isWaiting()) {
      write.isCommitted = true;
      write.committedMs = clock.monotonicMs();
    } else {
      writes.remove(key, write);
      write.receiver.accept(result);
    }
  }

  private void removeExpired() {
    Iterator<Write> oldest = writes.values().iterator();
    while (oldest.hasNext() && clock.monotonicMs() - oldest.next().startMs > KEEP_MS) {
      oldest.remove();
    }
  }
}

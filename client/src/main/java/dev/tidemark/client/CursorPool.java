package dev.tidemark.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.jspecify.annotations.Nullable;

/** Lends cursors, so that concurrent reads never wait for each other. */
final class CursorPool implements AutoCloseable {
  private static final int MAX_IDLE = 64;

  private final Function<Cursor.Key, Cursor> newCursor;
  private final Deque<Cursor> idle = new ArrayDeque<>();
  private boolean closed;

  CursorPool(Function<Cursor.Key, Cursor> newCursor) {
    this.newCursor = newCursor;
  }

  @Nullable Page with(Cursor.Key key, Function<Cursor, @Nullable Page> reads) {
    Cursor cursor = Objects.requireNonNullElseGet(take(key), () -> newCursor.apply(key));
    try {
      return reads.apply(cursor);
    } finally {
      Cursor evicted = release(cursor);
      if (evicted != null) {
        evicted.close();
      }
    }
  }

  /**
   * Returns committed data from {@code offset} on, or null if the log has changed since the read
   * point.
   */
  @Nullable Page committedAt(Cursor.Key key, long offset, Deadline deadline) {
    try {
      return with(key, cursor -> cursor.read(offset, offset + 1, Cursor.RESPONSE_WAIT, deadline));
    } catch (OffsetOutOfRangeException e) {
      return null;
    }
  }

  private synchronized @Nullable Cursor take(Cursor.Key key) {
    if (closed) {
      throw new IllegalStateException("The client is closed.");
    }
    for (Iterator<Cursor> cursors = idle.iterator(); cursors.hasNext(); ) {
      Cursor cursor = cursors.next();
      Cursor.Key held = cursor.key();
      if (held.equals(key)) {
        cursors.remove();
        return cursor;
      }
      if (held.partition().equals(key.partition())
          && (!held.topicId().equals(key.topicId()) || held.leaderEpoch() < key.leaderEpoch())) {
        cursors.remove();
        cursor.close();
      }
    }
    return null;
  }

  private synchronized @Nullable Cursor release(Cursor cursor) {
    idle.addFirst(cursor);
    return closed || idle.size() > MAX_IDLE ? idle.removeLast() : null;
  }

  @Override
  public synchronized void close() {
    closed = true;
    List<Cursor> cursors = List.copyOf(idle);
    idle.clear();
    Closing.all(cursors, Cursor::close);
  }
}

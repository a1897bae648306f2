package dev.tidemark.tier;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps catalogs, footers or search results while they are used, within a budget. Owned by the data
 * shard.
 */
final class IndexCache<K, V> {
  /** An entry that was used this recently stays even above the budget, or no read could finish. */
  private static final long PINNED_MS = 2_000;

  /** Beyond this multiple of the budget, new readers wait for those that have their entries. */
  private static final int OVERSHOOT = 3;

  /** An entry of this age gives way to a reader that was refused, so that readers take turns. */
  private static final long TURN_MS = 10_000;

  private static final long MIN_LIMIT_BYTES = 1 << 20;
  private static final String FULL =
      "Too much history is being read at once. This part follows later.";
  private static final long MAX_IDLE_MS = 600_000;

  private final Shard shard;
  private final long maxBytes;
  private final ToLongFunction<V> bytesOf;
  private final Map<K, Download<V>> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;
  private boolean isTrimScheduled;

  IndexCache(Shard shard, long maxBytes, ToLongFunction<V> bytesOf) {
    this.shard = shard;
    this.maxBytes = maxBytes;
    this.bytesOf = bytesOf;
  }

  /** The entry, which {@code start} downloads if it is absent, has failed or is outdated. */
  Download<V> entry(K key, Predicate<Download<V>> isOutdated, Consumer<Reply<V>> start) {
    Download<V> entry = entries.get(key);
    if (entry == null
        || entry.isDueForRetry()
        || (entry.peek() != null && isOutdated.test(entry))) {
      boolean hasWaited = entry != null && entry.peek() == null;
      entry = new Download<>(shard);
      admit(entry, hasWaited, start);
      entries.put(key, entry);
      trimLater();
    }
    return entry;
  }

  /** The entry, if it has a value that is younger than {@code maxAgeMs}. */
  @Nullable Download<V> find(K key, long maxAgeMs) {
    Download<V> entry = entries.get(key);
    return entry == null || entry.peek() == null || entry.ageMs() >= maxAgeMs ? null : entry;
  }

  private void admit(Download<V> entry, boolean hasWaited, Consumer<Reply<V>> start) {

    if (!findsRoom(hasWaited)) {
      entry.fail(new IOException(FULL));
      return;
    }
    start.accept(
        Reply.of(
            value -> {
              if (!findsRoom(hasWaited)) {
                entry.fail(new IOException(FULL));
              } else {
                bytes += bytesOf.applyAsLong(value);
                entry.succeed(value);
              }
            },
            entry::fail));
  }

  private boolean findsRoom(boolean mayEvict) {
    Iterator<Download<V>> oldest = entries.values().iterator();
    while (mayEvict && isFull() && oldest.hasNext()) {
      Download<V> entry = oldest.next();
      if (entry.peek() != null && entry.ageMs() >= TURN_MS) {
        bytes -= bytesOf(entry);
        oldest.remove();
      }
    }
    return !isFull();
  }

  private boolean isFull() {
    return bytes > Math.max(MIN_LIMIT_BYTES, OVERSHOOT * maxBytes);
  }

  /** Replaces a downloaded value. */
  void update(K key, UnaryOperator<V> change) {
    Download<V> entry = entries.get(key);
    V value = entry == null ? null : entry.peek();
    if (entry != null && value != null) {
      entry.succeed(change.apply(value));
    }
  }

  private void trimLater() {
    if (!isTrimScheduled && !entries.isEmpty()) {
      shard.timers().schedule(PINNED_MS, this::trim);
      isTrimScheduled = true;
    }
  }

  private void trim() {
    isTrimScheduled = false;
    bytes = entries.values().stream().mapToLong(this::bytesOf).sum();
    for (Iterator<Download<V>> oldest = entries.values().iterator(); oldest.hasNext(); ) {
      Download<V> entry = oldest.next();
      if (entry.isDone()
          && entry.idleMs()
              >= (bytes > maxBytes || entry.peek() == null ? PINNED_MS : MAX_IDLE_MS)) {
        bytes -= bytesOf(entry);
        oldest.remove();
      }
    }
    trimLater();
  }

  private long bytesOf(Download<V> entry) {
    V value = entry.peek();
    return value == null ? 0 : bytesOf.applyAsLong(value);
  }
}

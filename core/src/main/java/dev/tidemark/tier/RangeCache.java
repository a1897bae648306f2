package dev.tidemark.tier;

import dev.tidemark.env.FileSlice;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The downloaded ranges of one data shard, in a bounded part of the heap. A range is pinned until
 * it has been sent, so readers wait their turn instead of evicting each other's downloads.
 */
final class RangeCache {
  /** A range that nobody asks for within this time has lost its reader. */
  private static final long PINNED_MS = 2_000;

  /** A reader that is still there asks again within this time, or waits for the range. */
  private static final long WANTED_MS = 1_000;

  /** A response that is unsent for this long gives way to readers that wait. */
  private static final long STALLED_MS = 10_000;

  private static final long MAX_IDLE_MS = 30_000;

  /** Slices are released on any thread, so room is found by polling. */
  private static final long POLL_MS = 100;

  private record Key(RemoteObject object, int position) {}

  /** One range, from the first request for it. */
  static final class Entry {
    private final LogId log;
    private final RemoteObject object;
    private final Footer.Range range;
    private final Download<byte[]> content;
    private final List<HeapSlice> slices = new ArrayList<>(1);
    private boolean isServed;

    /** How many ranges to read ahead of this one. It grows while a reader keeps up. */
    int window;

    private Entry(LogId log, RemoteObject object, Footer.Range range, Shard shard) {
      this.log = log;
      this.object = object;
      this.range = range;
      this.content = new Download<>(shard);
    }

    ByteBuffer batches() throws HistoryException {
      return ByteBuffer.wrap(content.get());
    }

    /** Keeps the range within the budget until the slice is released or has stalled. */
    FileSlice slice(ByteBuffer part, long nowMs) {
      isServed = part.limit() == range.bytes();
      slices.removeIf(slice -> slice.bytes == null);
      HeapSlice slice = new HeapSlice(part.slice(), nowMs);
      slices.add(slice);
      return slice;
    }

    private boolean mayBeEvicted(long nowMs) {
      return content.isDone()
          && (isServed || content.idleMs() >= PINNED_MS)
          && slices.stream().allMatch(one -> one.bytes == null || nowMs - one.madeMs >= STALLED_MS);
    }

    private boolean isSent() {
      return slices.stream().allMatch(slice -> slice.bytes == null);
    }

    /** Whether reading ahead may take its place. */
    private boolean isSpent() {
      return isSent() && (isServed || content.idleMs() >= STALLED_MS);
    }

    private Key key() {
      return new Key(object, range.position());
    }
  }

  /** A read after an eviction fails, which closes the connection that has not taken it. */
  private static final class HeapSlice implements FileSlice {
    private final int length;
    private final long madeMs;
    private volatile @Nullable ByteBuffer bytes;

    HeapSlice(ByteBuffer bytes, long madeMs) {
      this.length = bytes.limit();
      this.madeMs = madeMs;
      this.bytes = bytes;
    }

    @Override
    public int length() {
      return length;
    }

    @Override
    public int read(ByteBuffer target, int offset) throws IOException {
      ByteBuffer source = bytes;
      if (source == null) {
        throw new IOException("the client has not read its history, and others need the memory");
      }
      int count = Math.max(0, Math.min(target.remaining(), length - offset));
      target.put(source.slice(Math.min(offset, length), count));
      return count;
    }

    @Override
    public void release() {
      bytes = null;
    }
  }

  private final Shard shard;
  private final Bucket bucket;
  private final long maxBytes;
  private final Map<Key, Entry> waiting = new LinkedHashMap<>();
  private final Map<Key, Entry> started = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;
  private Timers.@Nullable Timer timer;
  private boolean isTimerDue;

  RangeCache(Shard shard, Bucket bucket, long maxBytes) {
    this.shard = shard;
    this.bucket = bucket;
    this.maxBytes = maxBytes;
  }

  /** The entry of a range that a reader needs now. */
  Entry demand(LogId log, RemoteObject object, Footer.Range range) {
    Key key = new Key(object, range.position());
    Entry entry = started.get(key);
    if (entry != null && !entry.content.isDueForRetry()) {
      return entry;
    }
    if (entry != null) {
      started.remove(key);
      bytes -= range.bytes();
    }
    // In a later event, or it could evict a range that the same Fetch is about to read.
    schedule(0);
    return waiting.computeIfAbsent(key, absent -> new Entry(log, object, range, shard));
  }

  @Nullable Entry find(RemoteObject object, Footer.Range range) {
    return started.get(new Key(object, range.position()));
  }

  /**
   * Downloads consecutive ranges that are not here yet, and returns true, unless that would keep
   * other readers waiting.
   */
  boolean readAhead(LogId log, RemoteObject object, List<Footer.Range> ranges) {
    long total = ranges.stream().mapToLong(Footer.Range::bytes).sum();
    if (!waiting.isEmpty() || !makeRoom(total, maxBytes * 3 / 4, Entry::isSpent)) {
      return false;
    }
    start(ranges.stream().map(range -> new Entry(log, object, range, shard)).toList());
    return true;
  }

  private void schedule(long delayMs) {
    if (timer == null || (delayMs == 0 && !isTimerDue)) {
      Timers.Timer later = timer;
      timer = shard.timers().schedule(delayMs, this::onTimer);
      isTimerDue = delayMs == 0;
      if (later != null) {
        later.cancel();
      }
    }
  }

  private void onTimer() {
    timer = null;
    for (Iterator<Entry> queue = waiting.values().iterator(); queue.hasNext(); ) {
      Entry entry = queue.next();
      boolean isWanted = entry.content.isAwaited() || entry.content.idleMs() < WANTED_MS;
      if (isWanted && !makeRoom(entry.range.bytes(), maxBytes, any -> true) && bytes > 0) {
        break;
      }
      queue.remove();
      if (isWanted) {
        start(List.of(entry));
      }
    }
    boolean unused =
        makeRoom(0, 0, entry -> entry.isSent() && entry.content.idleMs() >= MAX_IDLE_MS);
    if (!waiting.isEmpty() || !started.isEmpty()) {
      schedule(waiting.isEmpty() ? MAX_IDLE_MS : POLL_MS);
    }
  }

  private boolean makeRoom(long needed, long limit, Predicate<Entry> isCandidate) {
    long nowMs = shard.clock().monotonicMs();
    Iterator<Entry> oldest = started.values().iterator();
    while (bytes + needed > limit && oldest.hasNext()) {
      Entry entry = oldest.next();
      if (entry.mayBeEvicted(nowMs) && isCandidate.test(entry)) {
        entry.slices.forEach(HeapSlice::release);
        oldest.remove();
        bytes -= entry.range.bytes();
      }
    }
    return bytes + needed <= limit;
  }

  private void start(List<Entry> entries) {
    Entry first = entries.get(0);
    List<Footer.Range> ranges = entries.stream().map(entry -> entry.range).toList();
    bucket.run(
        Bucket.Lane.READ,
        store -> Footer.download(store, first.log, first.object, ranges),
        Reply.<List<byte[]>>of(
            contents ->
                Failures.notifyEach(
                    entries, entry -> entry.content.succeed(contents.get(entries.indexOf(entry)))),
            failure -> onFailed(entries, failure)));
    for (Entry entry : entries) {
      started.put(entry.key(), entry);
      bytes += entry.range.bytes();
    }
    schedule(MAX_IDLE_MS);
  }

  private void onFailed(List<Entry> entries, Throwable failure) {
    Failures.notifyEach(entries, entry -> entry.content.fail(failure));
  }
}

package dev.tidemark.tier;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** One range of an object, from the first request for it. Owned by the data shard. */
final class CachedRange {
  /** How long a range keeps its place for a reader while others wait. */
  private static final long PINNED_MS = 2_000;

  /** A response that is unsent for a client's default request timeout gives way to others. */
  private static final long STALLED_MS = 30_000;

  private static final long ABANDONED_MS = 10_000;

  private static final long NEVER = Long.MAX_VALUE;

  private record Read(HeapSlice slice, boolean reachesEnd) {}

  final LogId log;
  final RemoteObject object;
  final Footer.Range range;
  final Download<byte[]> content;
  private final List<Read> reads = new ArrayList<>(1);
  private long firstReadMs = NEVER;
  private boolean isReadToEnd;
  private boolean hasDelayedReader;

  /** How many bytes its reader has read ahead. */
  int window;

  CachedRange(LogId log, RemoteObject object, Footer.Range range, Shard shard) {
    this.log = log;
    this.object = object;
    this.range = range;
    this.content = new Download<>(shard);
  }

  ByteBuffer batches() throws HistoryException {
    hasDelayedReader |= !content.isDone();
    return ByteBuffer.wrap(content.get());
  }

  boolean hasDelayedReader() {
    return hasDelayedReader;
  }

  void onRead(HeapSlice slice, boolean reachesEnd) {
    forgetReleased();
    reads.add(new Read(slice, reachesEnd));
  }

  private void forgetReleased() {
    for (Iterator<Read> all = reads.iterator(); all.hasNext(); ) {
      Read read = all.next();
      if (read.slice.isReleased()) {
        all.remove();
        if (read.slice.wasRead()) {
          isReadToEnd = read.reachesEnd;
          firstReadMs = Math.min(firstReadMs, read.slice.madeMs());
        }
      }
    }
  }

  /** Whether it must make room for a reader that waits. One that reads slowly cannot keep it. */
  boolean yields(long nowMs) {
    forgetReleased();
    return content.isDone()
        && (isReadToEnd || content.idleMs() >= PINNED_MS || firstReadMs <= nowMs - PINNED_MS)
        && reads.stream().allMatch(read -> nowMs - read.slice.madeMs() >= STALLED_MS);
  }

  /** Whether nobody is likely to need it. */
  boolean isSpent() {
    forgetReleased();
    return content.isDone() && (isReadToEnd || content.idleMs() >= ABANDONED_MS) && reads.isEmpty();
  }

  void evict() {
    reads.forEach(read -> read.slice.release());
  }
}

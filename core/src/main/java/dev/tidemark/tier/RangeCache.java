package dev.tidemark.tier;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.Failures;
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
  /** A reader that is still there asks again within this time, or waits for the range. */
  private static final long WANTED_MS = 1_000;

  private static final long MAX_IDLE_MS = 30_000;

  /** Slices are released on any thread, so room is found by polling. */
  private static final long POLL_MS = 100;

  /** Hashes faster than the whole object, whose id is random. */
  private record Key(long objectId, int position) {
    static Key of(CachedRange entry) {
      return new Key(entry.object.id(), entry.range.position());
    }
  }

  private final Shard shard;
  private final Bucket bucket;
  private final long maxBytes;
  private final Overdraft overdraft;

  /** Each run is one request. They are keyed by their first range, which their readers wait for. */
  private final Map<Key, List<CachedRange>> waiting = new LinkedHashMap<>();

  private final Map<Key, CachedRange> started = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;
  private boolean isOverdrawn;
  private Timers.@Nullable Timer timer;
  private long timerDelayMs;

  RangeCache(Shard shard, Bucket bucket, long maxBytes, Overdraft overdraft) {
    this.shard = shard;
    this.bucket = bucket;
    this.maxBytes = maxBytes;
    this.overdraft = overdraft;
  }

  /**
   * Returns the first of consecutive ranges that a reader needs, and downloads them if it is
   * missing.
   */
  CachedRange demand(LogId log, RemoteObject object, List<Footer.Range> ranges) {
    CachedRange first = find(object, ranges.get(0));
    if (first != null) {
      return first;
    }
    // In a later event, or it could evict a range that the same Fetch is about to read.
    schedule(0);
    return waiting
        .computeIfAbsent(
            new Key(object.id(), ranges.get(0).position()), absent -> runOf(log, object, ranges))
        .get(0);
  }

  private List<CachedRange> runOf(LogId log, RemoteObject object, List<Footer.Range> ranges) {
    return ranges.stream().map(range -> new CachedRange(log, object, range, shard)).toList();
  }

  /** Null unless the range is here or on its way. */
  @Nullable CachedRange find(RemoteObject object, Footer.Range range) {
    Key key = new Key(object.id(), range.position());
    CachedRange entry = started.get(key);
    if (entry != null && entry.content.isDueForRetry()) {
      started.remove(key);
      bytes -= range.bytes();
      return null;
    }
    return entry;
  }

  /** Downloads ranges whose first is missing, unless that would keep other readers waiting. */
  void readAhead(LogId log, RemoteObject object, List<Footer.Range> ranges) {
    List<CachedRange> run = missingOf(runOf(log, object, ranges));
    if (waiting.isEmpty() && makeRoom(bytesOf(run), maxReadAheadBytes(), CachedRange::isSpent)) {
      start(run);
    }
  }

  long maxReadAheadBytes() {
    return maxBytes * 3 / 4;
  }

  private List<CachedRange> missingOf(List<CachedRange> run) {
    int count = 1;
    while (count < run.size()
        && !started.containsKey(Key.of(run.get(count)))
        && !waiting.containsKey(Key.of(run.get(count)))) {
      count++;
    }
    return run.subList(0, count);
  }

  private static long bytesOf(List<CachedRange> run) {
    return run.stream().mapToLong(entry -> entry.range.bytes()).sum();
  }

  private void schedule(long delayMs) {
    if (timer == null || delayMs < timerDelayMs) {
      Timers.Timer later = timer;
      timer = shard.timers().schedule(delayMs, this::onTimer);
      timerDelayMs = delayMs;
      if (later != null) {
        later.cancel();
      }
    }
  }

  private void onTimer() {
    timer = null;
    long nowMs = shard.clock().monotonicMs();
    boolean mayOverdraw = repayOverdraft(nowMs);
    for (Iterator<List<CachedRange>> queue = waiting.values().iterator(); queue.hasNext(); ) {
      List<CachedRange> run = missingOf(queue.next());
      Download<byte[]> first = run.get(0).content;
      boolean isWanted = first.isAwaited() || first.idleMs() < WANTED_MS;
      if (isWanted && !admits(bytesOf(run), mayOverdraw, nowMs)) {
        break;
      }
      queue.remove();
      if (isWanted) {
        start(run);
      }
    }
    boolean _ = makeRoom(0, 0, one -> one.isSpent() && one.content.idleMs() >= MAX_IDLE_MS);
    if (!waiting.isEmpty() || !started.isEmpty()) {
      schedule(waiting.isEmpty() && !isOverdrawn ? MAX_IDLE_MS : POLL_MS);
    }
  }

  /** Returns false if another shard should have the next turn. */
  private boolean repayOverdraft(long nowMs) {
    if (!isOverdrawn) {
      return true;
    }
    boolean isWanted = overdraft.isWanted(nowMs);
    if (makeRoom(0, maxBytes, one -> one.isSpent() || (isWanted && one.yields(nowMs)))) {
      isOverdrawn = false;
      overdraft.release();
    }
    return !isWanted;
  }

  private boolean admits(long needed, boolean mayOverdraw, long nowMs) {
    if (makeRoom(needed, maxBytes, CachedRange::isSpent)
        || makeRoom(needed, maxBytes, one -> one.yields(nowMs))) {
      return true;
    }
    if (bytes > 0 || !mayOverdraw) {
      return false;
    }
    isOverdrawn = isOverdrawn || overdraft.tryTake(nowMs);
    return isOverdrawn;
  }

  private boolean makeRoom(long needed, long limit, Predicate<CachedRange> isCandidate) {
    Iterator<CachedRange> oldest = started.values().iterator();
    while (bytes + needed > limit && oldest.hasNext()) {
      CachedRange entry = oldest.next();
      if (isCandidate.test(entry)) {
        entry.evict();
        oldest.remove();
        bytes -= entry.range.bytes();
      }
    }
    return bytes + needed <= limit;
  }

  private void start(List<CachedRange> run) {
    CachedRange first = run.get(0);
    List<Footer.Range> ranges = run.stream().map(entry -> entry.range).toList();
    bucket.run(
        Bucket.Lane.READ,
        store -> Footer.download(store, first.log, first.object, ranges),
        Reply.<List<byte[]>>of(
            contents -> {
              // The first comes last, so that its reader finds them all.
              for (int i = run.size() - 1; i >= 0; i--) {
                run.get(i).content.succeed(contents.get(i));
              }
            },
            failure -> Failures.notifyEach(run, entry -> entry.content.fail(failure))));
    for (CachedRange entry : run) {
      started.put(Key.of(entry), entry);
      bytes += entry.range.bytes();
    }
    schedule(MAX_IDLE_MS);
  }
}

package dev.tidemark.tier;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.LogRead.Batches;
import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One read of an object's batches from the cache, and the downloads that it calls for. */
final class RangeReader {
  /** The most that a reader waits for. */
  private static final int MAX_DEMAND_BYTES = 1 << 20;

  private static final int MAX_REQUEST_BYTES = 8 << 20;
  private static final int MAX_WINDOW_BYTES = 24 << 20;

  private final Downloads downloads;
  private final RangeCache cache;
  private final LogId log;
  private final Batches wanted;
  private final List<ByteBuffer> parts = new ArrayList<>();
  private final List<CachedRange> sources = new ArrayList<>();
  private long nextOffset;
  private int bytes;
  private boolean hasFinishedRange;
  private long stoppedAtOffset = -1;

  RangeReader(Downloads downloads, LogId log, long offset, Batches wanted) {
    this.wanted = wanted;
    this.downloads = downloads;
    this.cache = downloads.ranges();
    this.log = log;
    this.nextOffset = offset;
  }

  long nextOffset() {
    return nextOffset;
  }

  /** The base offset of the batch that the limits have kept out, or -1. */
  long stoppedAtOffset() {
    return stoppedAtOffset;
  }

  /**
   * Returns the batches below {@code endOffset} that are here, or null if the limits allow none.
   * Even then their range is asked for, since the next request needs it.
   */
  @Nullable FileSlice read(RemoteObject object, long endOffset, int maxBytes, boolean atLeastOne)
      throws HistoryException {
    Footer footer = downloads.footer(log, object);
    List<Footer.Range> ranges = footer.rangesBetween(nextOffset, endOffset);
    CachedRange entry =
        cache.demand(log, object, prefixOf(ranges, Math.min(maxBytes, MAX_DEMAND_BYTES)));
    for (int next = 1; entry != null && add(entry, endOffset, maxBytes, atLeastOne); next++) {
      hasFinishedRange = true;
      entry = next < ranges.size() ? cache.find(object, ranges.get(next)) : null;
      entry = entry == null || entry.content.peek() == null ? null : entry;
    }
    if (parts.isEmpty()) {
      return null;
    }
    HeapSlice slice = new HeapSlice(parts, downloads.nowMs());
    sources.forEach(source -> source.onRead(slice, source.range.endOffset() <= nextOffset));
    return slice;
  }

  /** The first range, and as many further ones as fit. */
  private static List<Footer.Range> prefixOf(List<Footer.Range> ranges, long maxBytes) {
    int count = 1;
    long total = ranges.get(0).bytes();
    while (count < ranges.size() && total + ranges.get(count).bytes() <= maxBytes) {
      total += ranges.get(count++).bytes();
    }
    return ranges.subList(0, count);
  }

  /** Returns whether the range was read to its end. */
  private boolean add(CachedRange entry, long endOffset, int maxBytes, boolean atLeastOne)
      throws HistoryException {
    ByteBuffer batches = entry.batches();
    BatchHeader batch = new BatchHeader();
    int from = 0;
    while (batch.wrap(batches, from).lastOffset() < nextOffset) {
      from += (int) batch.sizeInBytes();
    }
    int partsBefore = parts.size();
    int to = from;
    while (to < batches.limit() && stoppedAtOffset < 0) {
      batch.wrap(batches, to);
      int size = (int) batch.sizeInBytes();
      boolean isLeftOut = wanted == Batches.WITH_RECORDS && batch.isEmpty();
      boolean fits = isLeftOut || (long) bytes + size <= maxBytes || (atLeastOne && bytes == 0);
      if (batch.lastOffset() >= endOffset || !fits) {
        stoppedAtOffset = batch.baseOffset();
        break;
      }
      if (isLeftOut) {
        addPart(batches, from, to);
        from = to + size;
      } else {
        bytes += size;
      }
      to += size;
      nextOffset = batch.lastOffset() + 1;
    }
    addPart(batches, from, to);
    if (parts.size() > partsBefore) {
      sources.add(entry);
    }
    return to == batches.limit();
  }

  private void addPart(ByteBuffer batches, int from, int to) {
    if (to > from) {
      parts.add(batches.slice(from, to - from));
    }
  }

  /**
   * Downloads what follows the read. The window doubles whenever the reader has had to wait, so a
   * slow reader holds little of the cache.
   *
   * @param spans start with the one that was read
   * @param endOffset from here on the records are local
   */
  void readAhead(List<Catalog.Span> spans, long endOffset) {
    int window = sources.stream().mapToInt(source -> source.window).max().orElse(0);
    boolean hasWaited = sources.stream().anyMatch(CachedRange::hasDelayedReader);
    int maxWindow = (int) Math.min(MAX_WINDOW_BYTES, cache.maxReadAheadBytes());
    window = Math.min(maxWindow, Math.max(bytes, hasWaited ? 2 * window : window));
    long ahead = 0;
    for (Catalog.Span span : spans) {
      long from = Math.max(nextOffset, span.startOffset());
      long to = Math.min(endOffset, span.endOffset());
      RemoteObject object = span.object();
      if (!hasFinishedRange || object == null || from >= endOffset || ahead >= window) {
        return;
      }
      if (from < to) {
        Footer footer = downloads.footerSoon(log, object);
        ahead =
            footer == null ? window : fill(object, footer.rangesBetween(from, to), ahead, window);
      }
    }
  }

  /** Returns how many bytes are ahead after these ranges, or the window to stop. */
  private long fill(RemoteObject object, List<Footer.Range> ranges, long before, int window) {
    int requestBytes = Math.min(MAX_REQUEST_BYTES, Math.max(window / 2, Math.min(window, bytes)));
    long ahead = before;
    for (int i = 0; i < ranges.size() && ahead < window; i++) {
      CachedRange entry = cache.find(object, ranges.get(i));
      // Otherwise one larger request follows later.
      if (entry == null && ahead + requestBytes <= window + (long) ranges.get(i).bytes()) {
        cache.readAhead(log, object, prefixOf(ranges.subList(i, ranges.size()), requestBytes));
        entry = cache.find(object, ranges.get(i));
      }
      if (entry == null) {
        return window;
      }
      entry.window = window;
      ahead += entry.range.bytes();
    }
    return ahead;
  }
}

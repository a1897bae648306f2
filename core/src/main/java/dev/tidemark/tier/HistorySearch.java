package dev.tidemark.tier;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** Finds an offset by timestamp in the bucket, on a background thread. */
final class HistorySearch {
  /** The searches of all shards read larger ranges one at a time, which bounds their memory. */
  private static final int LARGE_BYTES = 2 << 20;

  private static final Object LARGE_SCANS = new Object();

  private final LogId log;
  private final long timestampMs;
  private final long startOffset;
  private final long endOffset;
  private @Nullable TimestampedOffset best;

  /** {@code local} is the result in the records from {@code endOffset} on. */
  record Query(
      LogId log,
      long timestampMs,
      @Nullable TimestampedOffset local,
      long startOffset,
      long endOffset) {}

  HistorySearch(Query query) {
    this.log = query.log;
    this.timestampMs = query.timestampMs;
    this.best = query.local;
    this.startOffset = query.startOffset;
    this.endOffset = query.endOffset;
  }

  private boolean wantsMax() {
    return timestampMs == ListOffsetsRequest.MAX_TIMESTAMP;
  }

  /** Whether records without a timestamp above {@code maxMs} could improve the result. */
  boolean mayFindBelow(long maxMs) {
    return mayImprove(maxMs, startOffset);
  }

  private boolean mayImprove(long maxMs, long fromOffset) {
    boolean isEarlier = best == null || fromOffset < best.offset();
    if (!wantsMax()) {
      return maxMs >= timestampMs && isEarlier;
    }
    long bestMs = best == null ? 0 : best.timestampMs();
    return maxMs > bestMs || (maxMs == bestMs && isEarlier);
  }

  /**
   * A missing object that may hold the result, or null. One that precedes an object of older
   * records does not count, or it would fail every search of the partition.
   */
  Catalog.@Nullable Span holeIn(List<Catalog.Span> spans) {
    Catalog.Span hole = null;
    for (Catalog.Span span : spans) {
      RemoteObject object = span.object();
      if (span.startOffset() >= endOffset) {
        break;
      } else if (object == null) {
        hole = span;
      } else if (!wantsMax()) {
        if (object.maxTimestampMs() >= timestampMs) {
          break;
        }
        hole = null;
      }
    }
    return hole;
  }

  Optional<TimestampedOffset> run(ClusterStore store, List<Catalog.Span> spans) throws IOException {
    List<Catalog.Span> candidates = new ArrayList<>(spans);
    candidates.removeIf(span -> span.object() == null || span.startOffset() >= endOffset);
    if (wantsMax()) {
      candidates.sort(
          Comparator.comparingLong(span -> -requireNonNull(span.object()).maxTimestampMs()));
    }
    for (Catalog.Span span : candidates) {
      RemoteObject object = requireNonNull(span.object());
      if (mayImprove(object.maxTimestampMs(), span.startOffset())) {
        search(store, object, Math.min(endOffset, span.endOffset()));
      }
    }
    return Optional.ofNullable(best);
  }

  private record Candidate(Footer.Range range, long startOffset) {}

  private void search(ClusterStore store, RemoteObject object, long end) throws IOException {
    List<Candidate> candidates = new ArrayList<>();
    long from = object.startOffset();
    for (Footer.Range range : Footer.read(store, log, object).ranges()) {
      if (range.endOffset() > startOffset && from < end) {
        candidates.add(new Candidate(range, from));
      }
      from = range.endOffset();
    }
    if (wantsMax()) {
      candidates.sort(Comparator.comparingLong(one -> -one.range.maxTimestampMs()));
    }
    for (Candidate one : candidates) {
      if (mayImprove(one.range.maxTimestampMs(), one.startOffset)) {
        synchronized (one.range.bytes() > LARGE_BYTES ? LARGE_SCANS : this) {
          scan(
              ByteBuffer.wrap(Footer.download(store, log, object, List.of(one.range)).get(0)), end);
        }
      }
    }
  }

  private void scan(ByteBuffer batches, long end) {
    BatchHeader batch = new BatchHeader();
    for (int at = 0; at < batches.limit(); at += (int) batch.sizeInBytes()) {
      batch.wrap(batches, at);
      if (batch.lastOffset() >= startOffset
          && batch.baseOffset() < end
          && mayImprove(batch.maxTimestampMs(), batch.baseOffset())) {
        BatchRecords.forEachRecord(
            batches,
            at,
            (offset, recordMs, key, value, headers) -> {
              if (offset >= startOffset && mayImprove(recordMs, offset)) {
                best = new TimestampedOffset(recordMs, offset, batch.leaderEpoch());
              }
            });
      }
    }
  }
}

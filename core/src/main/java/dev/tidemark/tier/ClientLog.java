package dev.tidemark.tier;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.LogRead.Batches;
import dev.tidemark.log.common.TimestampedOffset;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.metadata.TierMark;
import dev.tidemark.protocol.batch.GapMarker;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A replica's log as clients see it: its history in the bucket, if it is tiered, followed by the
 * local log. Valid only in the event that created it. A method that needs a download starts it and
 * throws {@link HistoryException}, so nothing here waits for the bucket.
 */
public final class ClientLog {
  /** Bounds the work for one partition of a fetch. */
  private static final int MAX_READS_WITHOUT_RECORDS = 64;

  private final PartitionReplica replica;
  private final PartitionLog log;
  private final LogId id;
  private final TierMark mark;
  private final @Nullable Tiers tiers;

  ClientLog(PartitionReplica replica, TierMark mark, @Nullable Tiers tiers) {
    this.replica = replica;
    this.log = replica.log();
    this.id = log.id();
    this.mark = mark;
    this.tiers = tiers;
  }

  /** A log without history. */
  public static ClientLog local(PartitionReplica replica) {
    return new ClientLog(replica, TierMark.NONE, null);
  }

  public PartitionReplica replica() {
    return replica;
  }

  public TierMark mark() {
    return mark;
  }

  /** The log start offset. */
  public long startOffset() {
    // A follower's local start may be ahead of its metadata, but a leader's is not.
    return !mark.isActive() || (mark.isEmpty() && replica instanceof PartitionLeader)
        ? Math.max(mark.startOffset(), log.logStartOffset())
        : mark.startOffset();
  }

  /** Whether some records are only in the bucket. */
  public boolean hasHistory() {
    return startOffset() < log.logStartOffset();
  }

  /** Whether only the bucket has the record at {@code offset}. */
  public boolean isHistory(long offset) {
    return offset < log.logStartOffset() && offset >= startOffset();
  }

  /** See {@link PartitionReplica#checkConsumerOffset}. */
  public Errors checkConsumerOffset(long offset) {
    if (offset < startOffset()) {
      return Errors.OFFSET_OUT_OF_RANGE;
    }
    return isHistory(offset) ? Errors.NONE : replica.checkConsumerOffset(offset);
  }

  /** See {@link PartitionLog#read}. */
  public LogRead read(long offset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive)
      throws LogOffsetOutOfRangeException, IOException {
    return read(offset, maxBytes, atLeastOneBatch, endOffsetExclusive, Batches.AS_STORED);
  }

  private LogRead read(
      long offset, int maxBytes, boolean atLeastOneBatch, long endOffsetExclusive, Batches wanted)
      throws LogOffsetOutOfRangeException, IOException {
    if (offset < startOffset()) {
      throw new LogOffsetOutOfRangeException(id, offset, startOffset(), log.logEndOffset());
    }
    if (!isHistory(offset)) {
      return log.read(offset, maxBytes, atLeastOneBatch, endOffsetExclusive, wanted);
    }
    if (offset >= endOffsetExclusive) {
      return result(null, offset, offset);
    }
    List<Catalog.Span> spans = spansFrom(offset);
    Catalog.Span span = spans.get(0);
    RangeReader reader = new RangeReader(downloads(), id, offset, wanted);
    long end = Math.min(endOffsetExclusive, span.endOffset());
    FileSlice slice =
        reader.read(downloads().objectOf(id, mark, span), end, maxBytes, atLeastOneBatch);
    if (slice == null) {
      // A truncation may have ended the span in a gap that compaction left.
      return reader.stoppedAtOffset() >= span.endOffset()
          ? read(span.endOffset(), maxBytes, atLeastOneBatch, endOffsetExclusive, wanted)
          : result(null, offset, reader.nextOffset());
    }
    requireNonNull(tiers).badObjects().onRead(id, reader.nextOffset(), span.endOffset());
    Failures.runOrUndo(() -> reader.readAhead(spans, log.logStartOffset()), slice::release);
    return result(slice, offset, reader.nextOffset());
  }

  /**
   * Reads for an application's consumer, which gets no empty batch. The result may start later than
   * {@code offset}. If only empty batches are there, it is a {@link GapMarker}.
   *
   * @param skipsMarkers whether the consumer keeps control records from its application
   */
  public LogRead readRecords(
      long offset,
      int maxBytes,
      boolean atLeastOneBatch,
      long endOffsetExclusive,
      boolean skipsMarkers)
      throws LogOffsetOutOfRangeException, IOException {
    long next = offset;
    for (int i = 0; i < MAX_READS_WITHOUT_RECORDS; i++) {
      LogRead read =
          read(next, maxBytes, atLeastOneBatch, endOffsetExclusive, Batches.WITH_RECORDS);
      if (!read.isEmpty() || read.nextOffset() == offset) {
        return read;
      } else if (read.nextOffset() == next) {
        break;
      }
      next = read.nextOffset();
    }
    int epoch = epochForOffset(next - 1);
    ByteBuffer marker =
        skipsMarkers ? GapMarker.atEnd(next, epoch) : GapMarker.hidden(offset, next, epoch);
    return atLeastOneBatch || (next >= endOffsetExclusive && marker.remaining() <= maxBytes)
        ? result(new HeapSlice(List.of(marker), 0), next, next)
        : result(null, offset, offset);
  }

  private LogRead result(@Nullable FileSlice slice, long offset, long nextOffset) {
    int length = slice == null ? 0 : slice.length();
    return new LogRead(slice, length, offset, nextOffset, startOffset(), log.logEndOffset());
  }

  /** See {@link VerifiedReads#batches}. A download has been verified already. */
  public ByteBuffer verifiedBatches(LogRead read) throws IOException {
    return isHistory(read.startOffset())
        ? read.copyAndRelease(Integer.MAX_VALUE)
        : VerifiedReads.batches(log, read);
  }

  /**
   * When the records of a read arrived, for a mirror. All records of an object have its time.
   * Releases the records if it throws.
   */
  public List<Arrival> arrivalsOf(LogRead read) throws IOException {
    FileSlice slice = read.slice();
    if (slice == null || !isHistory(read.startOffset())) {
      return log.arrivals().toAnnounce(read);
    }
    Catalog.Span span =
        Failures.getOrUndo(() -> spansFrom(read.startOffset()).getFirst(), slice::release);
    RemoteObject object = requireNonNull(span.object());
    // A name that release 0.4.0 can read has the arrival in its largest timestamp.
    long timeMs = object.arrivalMs() < 0 ? object.maxTimestampMs() : object.arrivalMs();
    return List.of(new Arrival(span.startOffset(), span.endOffset(), object.lastEpoch(), timeMs));
  }

  /** The aborted transactions that overlap a read, from the same source as its batches. */
  public List<AbortedTxn> abortedTransactions(long offset, long endOffsetExclusive)
      throws IOException {
    return isHistory(offset)
        ? footerOf(spansFrom(offset).get(0)).abortedIn(offset, endOffsetExclusive)
        : log.abortedTransactions(offset, endOffsetExclusive);
  }

  /** The leader epoch of the record at {@code offset}, or -1 if it is unknown. */
  public int epochForOffset(long offset) throws HistoryException {
    int known = log.epochs().epochForOffset(offset);
    if (known >= 0 || !isHistory(offset)) {
      return known;
    }
    if (offset == mark.endOffset() - 1 && mark.lastEpoch() >= 0) {
      return mark.lastEpoch();
    }
    for (EpochStart start : epochsOf(spansFrom(offset).get(0))) {
      known = known < 0 || start.startOffset() <= offset ? start.epoch() : known;
    }
    return known;
  }

  /** See {@link LogEpochs#endOffsetForEpoch}. */
  public EpochEnd endOffsetForEpoch(int epoch) throws HistoryException {
    if (!mark.isActive()) {
      return log.epochs().endOffsetForEpoch(epoch);
    }
    EpochEnd end = log.epochs().trueEndOffsetForEpoch(epoch);
    // The local log knows only the last epochs below its start, and a new replica knows none.
    if (!end.isUndefined()
        && hasHistory()
        && log.epochs().epochForOffset(end.endOffsetExclusive() - 1) < 0) {
      end = endInHistory(epoch, end.endOffsetExclusive());
    }
    return !end.isUndefined() && end.endOffsetExclusive() <= startOffset()
        ? new EpochEnd(epoch, startOffset())
        : end;
  }

  /** The local epochs start at {@code knownFrom}, and are all later than {@code epoch}. */
  private EpochEnd endInHistory(int epoch, long knownFrom) throws HistoryException {
    if (mark.lastEpoch() >= 0 && epoch >= mark.lastEpoch()) {
      return new EpochEnd(mark.lastEpoch(), knownFrom); // spares a consumer at the end the bucket
    }
    int before = epoch;
    Catalog.Span hole = null; // in which the epoch may end
    long endOffset = Math.min(knownFrom, mark.endOffset());
    for (Catalog.Span span : downloads().catalog(id, mark, endOffset).from(startOffset())) {
      RemoteObject object = span.object();
      if (span.startOffset() >= knownFrom) {
        break;
      } else if (object == null) {
        hole = span;
      } else if (object.lastEpoch() <= epoch && object.endOffset() == span.endOffset()) {
        before = object.lastEpoch();
        hole = null;
      } else {
        for (EpochStart start : epochsOf(span)) {
          if (start.epoch() > epoch) {
            requirePresent(hole);
            return new EpochEnd(before, Math.min(knownFrom, start.startOffset()));
          }
          before = start.epoch();
          hole = null;
        }
      }
    }
    requirePresent(hole);
    return new EpochEnd(before, knownFrom);
  }

  private List<EpochStart> epochsOf(Catalog.Span span) throws HistoryException {
    RemoteObject object = downloads().objectOf(id, mark, span);
    return object.firstEpoch() == object.lastEpoch()
        ? List.of(new EpochStart(object.firstEpoch(), object.startOffset()))
        : footerOf(span).epochs().stream()
            .filter(start -> start.startOffset() < span.endOffset())
            .toList();
  }

  /**
   * Searches the records that only the bucket has, by timestamp. The log must have history.
   *
   * @param local what the same search has found in the local log, or null
   */
  public Optional<TimestampedOffset> search(long timestampMs, @Nullable TimestampedOffset local)
      throws HistoryException {
    long localStart = log.logStartOffset();
    var query = new HistorySearch.Query(id, timestampMs, local, startOffset(), localStart);
    HistorySearch search = new HistorySearch(query);
    if (localStart <= mark.endOffset() && !search.mayFindBelow(mark.newestMsBelow(localStart))) {
      return Optional.ofNullable(local);
    }
    return downloads().search(query, () -> spansFor(search));
  }

  private List<Catalog.Span> spansFor(HistorySearch search) throws HistoryException {
    List<Catalog.Span> unusedLast = spansFrom(log.logStartOffset() - 1); // loads them up to there
    List<Catalog.Span> spans = spansFrom(startOffset());
    requirePresent(search.holeIn(spans));
    return spans;
  }

  private void requirePresent(Catalog.@Nullable Span span) throws HistoryException {
    if (span != null) {
      RemoteObject _ = downloads().objectOf(id, mark, span);
    }
  }

  private Footer footerOf(Catalog.Span span) throws HistoryException {
    return downloads().footer(id, downloads().objectOf(id, mark, span));
  }

  private List<Catalog.Span> spansFrom(long offset) throws HistoryException {
    if (offset >= mark.endOffset()) {
      throw downloads().notCovered(id, offset);
    }
    return downloads().catalog(id, mark, offset + 1).from(offset);
  }

  private Downloads downloads() {
    return requireNonNull(tiers).downloads();
  }
}

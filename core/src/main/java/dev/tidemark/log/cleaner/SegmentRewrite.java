package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.cleaner.CleaningPlan.LastBatch;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.log.segment.SegmentSummary;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.batch.BatchFilter.Batch;
import dev.tidemark.protocol.batch.BatchFilter.Disposition;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the retained records of a group of segments into one {@code .cleaned} segment. The header
 * of the last batch is always kept, so that the new segment ends where the old ones did. The header
 * of each producer's last batch is kept too, to preserve the producer's sequence number.
 *
 * <p>Batches beyond the range of the offset map are copied unchanged.
 */
final class SegmentRewrite implements BatchFilter.Rules {
  private final CleaningPlan plan;
  private final List<CleaningPlan.Source> sources;
  private final OffsetMap map;
  private final long mapEndOffset;
  private final BatchReader reader;
  private final CleanedTransactions transactions;

  private final BatchFilter filter;
  private final Segment target;
  private final BatchHeader header = new BatchHeader();
  private int source;
  private int position;
  private long lastBatchOffset = -1;
  private boolean discardsRecords;
  private long purgedEndOffset;
  private boolean hasPurgedMarker;

  /** {@code map} covers all batches below {@code mapEndOffset}. */
  SegmentRewrite(
      CleaningPlan plan,
      List<CleaningPlan.Source> sources,
      OffsetMap map,
      long mapEndOffset,
      BatchReader reader,
      CleanedTransactions transactions,
      int bufferBytes) {

    this.plan = plan;
    this.sources = sources;
    this.map = map;
    this.mapEndOffset = mapEndOffset;
    this.reader = reader;
    this.transactions = transactions;
    this.filter = new BatchFilter(this, bufferBytes);
    this.target =
        new Segment(new CleanedDirectory(plan.dir()), sources.get(0).baseOffset(), 0, plan.nowMs());
  }

  List<CleaningPlan.Source> sources() {
    return sources;
  }

  /** Creates the files, replacing those of an earlier attempt. */
  void start() throws IOException {
    target.create();
    target.txnIndex().reset();
  }

  /** Copies about {@code maxBytes}. Returns false when everything is copied. */
  boolean step(int maxBytes) throws IOException {
    int remaining = maxBytes;
    while (remaining > 0 && source < sources.size()) {
      CleaningPlan.Source from = sources.get(source);
      position = Math.max(position, from.startPosition());
      if (position >= from.size()) {
        source++;
        position = 0;
        continue;
      }
      try (LogFile file = plan.dir().open(from.name(), OpenMode.READ)) {
        ByteBuffer batches = reader.read(file, position, from);
        int bytes = batches.limit();
        if (source == sources.size() - 1 && position + bytes == from.size()) {
          lastBatchOffset = lastOffsetIn(batches);
        }
        int mappedBytes = endOfMapped(batches);
        if (mappedBytes > 0) {
          ByteBuffer read = batches.duplicate().limit(mappedBytes);
          append(filter.filter(read, plan.nowMs(), plan.config().deleteRetentionMs()));
        }
        copy(batches.position(mappedBytes));
        position += bytes;
        remaining -= bytes;
      }
    }
    return source < sources.size();
  }

  private long lastOffsetIn(ByteBuffer batches) {
    for (int at = 0; at < batches.limit(); at += (int) header.sizeInBytes()) {
      header.wrap(batches, at);
    }
    return header.lastOffset();
  }

  /** The position after the batches that the offset map covers. */
  private int endOfMapped(ByteBuffer batches) {
    int at = 0;
    while (at < batches.limit()) {
      header.wrap(batches, at);
      if (header.lastOffset() >= mapEndOffset) {
        return at;
      }
      at += (int) header.sizeInBytes();
    }
    return at;
  }

  private void copy(ByteBuffer batches) throws IOException {
    if (!batches.hasRemaining()) {
      return;
    }
    header.wrap(batches, batches.position());
    long first = header.baseOffset();
    long last = lastOffsetIn(batches);
    append(batches);
    for (AbortedTxn txn : plan.abortedByMarker(first, last)) {
      target.txnIndex().append(txn);
    }
  }

  private void append(ByteBuffer batches) throws IOException {
    if (!batches.hasRemaining()) {
      return;
    }
    target.write(batches.duplicate());
    for (int at = batches.position(); at < batches.limit(); at += (int) header.sizeInBytes()) {
      header.wrap(batches, at);
      target.onAppended(header, plan.config().indexIntervalBytes());
    }
  }

  /** Completes and syncs the new segment. */
  CleanedSegment finish() throws IOException {
    target.seal();
    List<LogFile> files = target.takeUnsynced();
    for (LogFile file : files) {
      file.sync();
    }
    target.unpin();
    SegmentSummary summary = target.summary();
    target.closeNow();

    plan.dir().sync();
    var txnIndexSum =
        TxnIndexChecksum.compute(new CleanedDirectory(plan.dir()), summary.baseOffset());
    return new CleanedSegment(sources, summary, txnIndexSum);
  }

  /** The tombstones and markers that the new segment lacks. */
  LogEdit.Purge purge() {
    // The last record of a marker's transaction may have been replaced by any record below the
    // mark.
    return new LogEdit.Purge(
        purgedEndOffset, hasPurgedMarker ? plan.endOffset() : purgedEndOffset, plan.nowMs());
  }

  /** Deletes the new segment's files. */
  void abandon() throws IOException {
    target.closeNow();
    for (String suffix : FileNames.SEGMENT_SUFFIXES) {
      plan.dir().delete(FileNames.of(sources.get(0).baseOffset(), suffix) + FileNames.CLEANED);
    }
  }

  // --- filter rules ---

  @Override
  public Disposition dispositionOf(Batch batch) {
    boolean horizonPassed =
        batch.deleteHorizonMs().isPresent()
            && batch.deleteHorizonMs().getAsLong() <= plan.expiryMs()
            && batch.lastOffset() < plan.before().mark().markersPurgedBelow();
    boolean emptyMarker = batch.isControl() && transactions.endsEmptyTransaction(batch);
    discardsRecords =
        batch.isControl() ? emptyMarker && horizonPassed : transactions.isAborted(batch);
    if (batch.isControl() && discardsRecords) {
      purgedEndOffset = batch.lastOffset() + 1;
      hasPurgedMarker = true;
    } else if (batch.isControl()) {
      keepAborted(batch);
    }
    // Uncommitted batches may follow the mark, and truncating them must not end the log below it.
    if (isLastOfProducer(batch)
        || batch.lastOffset() == lastBatchOffset
        || batch.lastOffset() == plan.endOffset() - 1) {
      return emptyMarker ? Disposition.RETAIN_MARKER_AND_HEADER : Disposition.RETAIN_HEADER;
    }
    if (discardsRecords) {
      return Disposition.DELETE;
    }
    return emptyMarker ? Disposition.RETAIN_MARKER : Disposition.DELETE_IF_EMPTY;
  }

  /**
   * Adds the transaction that this marker aborts, if any, to the new segment's transaction index.
   * The entry is needed for as long as the marker is in the log.
   */
  private void keepAborted(Batch marker) {
    AbortedTxn txn = transactions.endedBy(marker);
    if (txn == null) {
      return;
    }
    try {
      target.txnIndex().append(txn);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean isLastOfProducer(Batch batch) {
    LastBatch last = batch.producerId() < 0 ? null : plan.lastBatches().get(batch.producerId());
    if (last == null) {
      return false;
    }
    return last.lastOffset() >= 0
        ? batch.lastOffset() == last.lastOffset()
        : batch.isControl() && batch.producerEpoch() == last.epoch();
  }

  @Override
  public boolean shouldRetain(
      Batch batch, long offset, @Nullable ByteBuffer key, boolean isTombstone) {
    if (discardsRecords || key == null) {
      return false;
    }
    if (batch.isControl()) {
      return true;
    }
    if (map.get(key) > offset) {
      return false;
    }
    if (isTombstone && offset < plan.purgedBelow()) {
      purgedEndOffset = offset + 1;
      return false;
    }
    return true;
  }
}

package dev.tidemark.log.cleaner;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the offset map: reads the dirty section and records the latest offset of each key,
 * ignoring control batches and aborted records.
 */
final class KeyScan {
  private final CleaningPlan plan;
  private final OffsetMap map;
  private final BatchReader reader;
  private final CleanedTransactions transactions;
  private final Set<Long> producersWithKeys = new HashSet<>();
  private long unlistedAbortOffset = -1;
  private int source;
  private int position;
  private long endOffset;

  KeyScan(CleaningPlan plan, OffsetMap map, BatchReader reader) {
    this.plan = plan;
    this.map = map;
    this.reader = reader;
    this.endOffset = plan.firstDirtyOffset();
    this.transactions =
        new CleanedTransactions(
            plan.aborted().stream().filter(txn -> txn.lastOffset() >= endOffset).toList());
  }

  /** The map covers the dirty records below this offset. */
  long endOffset() {
    return endOffset;
  }

  /** Reads about {@code maxBytes}. Returns false when the section has ended or the map is full. */
  boolean step(int maxBytes) throws IOException {
    int remaining = maxBytes;
    while (remaining > 0 && source < plan.sources().size()) {
      CleaningPlan.Source from = plan.sources().get(source);
      position = Math.max(position, from.startPosition());
      if (from.endOffset() <= plan.firstDirtyOffset() || position >= from.size()) {
        endOffset = Math.min(plan.endOffset(), Math.max(endOffset, from.endOffset()));
        source++;
        position = 0;
        continue;
      }
      try (LogFile file = plan.dir().open(from.name(), OpenMode.READ)) {
        ByteBuffer batches = reader.read(file, position, from);
        if (!addBatches(batches)) {
          return false;
        }
        remaining -= batches.limit();
        position += batches.limit();
      }
    }
    return source < plan.sources().size();
  }

  private boolean addBatches(ByteBuffer batches) throws IOException {
    BatchHeader header = new BatchHeader();
    for (int at = 0; at < batches.limit(); at += (int) header.sizeInBytes()) {
      header.wrap(batches, at);
      if (header.lastOffset() >= plan.endOffset()) {
        endOffset = plan.endOffset();
        return false;
      }
      if (header.lastOffset() < plan.firstDirtyOffset()) {
        continue;
      }
      boolean isCommittedData = !header.isControl() && !isAborted(header);
      if (isCommittedData && header.isTransactional() && header.recordCount() > 0) {
        producersWithKeys.add(header.producerId());
      } else if (header.isControl() && producersWithKeys.remove(header.producerId())) {
        requireListedIfAborted(BatchRecords.endMarker(batches, at), header.lastOffset());
      }
      if (isCommittedData && !addKeys(batches, at)) {
        if (endOffset == plan.firstDirtyOffset()) {
          throw new IOException(
              "%s: the keys of one batch do not fit into log.cleaner.dedupe.buffer.size; increase it, or lower log.cleaner.threads"
                  .formatted(plan.id()));
        }
        return false;
      }
      endOffset = header.lastOffset() + 1;
    }
    return true;
  }

  /** An index that was lost with its checksum would let aborted values replace committed ones. */
  private void requireListedIfAborted(BatchRecords.@Nullable EndMarker marker, long offset)
      throws IOException {
    if (marker != null && !marker.commit() && plan.abortedByMarker(offset, offset).isEmpty()) {
      unlistedAbortOffset = offset;
      throw new IOException(
          "%s: the transaction index lacks the abort marker at offset %d, and is being rebuilt"
              .formatted(plan.id(), offset));
    }
  }

  long unlistedAbortOffset() {
    return unlistedAbortOffset;
  }

  private boolean isAborted(BatchHeader header) {
    return transactions.isAborted(
        header.isTransactional(), header.producerId(), header.baseOffset(), header.lastOffset());
  }

  private boolean addKeys(ByteBuffer batches, int at) {
    boolean[] fits = {true};
    BatchRecords.forEachKey(batches, at, (offset, key) -> fits[0] &= addKey(offset, key));
    return fits[0];
  }

  /**
   * Adds the key to the map, and returns false if the map is full. Skips records below the section,
   * which may start inside a batch, because the map is sized only for the section's own records.
   */
  private boolean addKey(long offset, @Nullable ByteBuffer key) {
    return key == null || offset < plan.firstDirtyOffset() || map.put(key, offset);
  }
}

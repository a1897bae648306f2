package dev.tidemark.log.check;

import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Checks a transaction index against the batches of one {@link RangeScan}. This finds an index that
 * was lost together with its checksum. A marker counts only if the scan has seen a record of its
 * transaction, since an empty transaction has no entry.
 */
final class AbortMarkers {
  private final Set<Long> producersWithRecords = new HashSet<>();
  private final List<Long> offsets = new ArrayList<>();

  /** Call with each valid batch, in order. */
  void add(BatchScanner scanner) throws IOException {
    BatchHeader batch = scanner.header();
    if (!batch.isControl()) {
      if (batch.isTransactional() && batch.recordCount() > 0) {
        producersWithRecords.add(batch.producerId());
      }
    } else if (producersWithRecords.remove(batch.producerId())) {
      scanner.loadBatch();
      BatchRecords.EndMarker marker = BatchRecords.endMarker(scanner.buffer(), batch.position());
      if (marker != null && !marker.commit()) {
        offsets.add(batch.lastOffset());
      }
    }
  }

  /** Whether the index of a segment's read-only copy is damaged or lacks a marker. Blocks. */
  boolean contradict(Segment copy) throws IOException {
    try {
      return !offsets.isEmpty() && !copy.txnIndex().hasEntriesFor(offsets);
    } catch (CorruptLogException e) {
      return true;
    } finally {
      copy.closeNow();
    }
  }
}

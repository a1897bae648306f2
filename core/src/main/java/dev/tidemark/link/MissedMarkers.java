package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.ProducerEntry;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.protocol.BatchRecords;
import dev.tidemark.protocol.BatchRecords.EndMarker;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds a mirror's open transactions whose markers the source has compacted away. The producer's
 * next commit would make their records readable, although they may have been aborted. A producer
 * that keeps its epoch from one transaction to the next usually leaves no such evidence.
 */
final class MissedMarkers {
  private final PartitionLog log;

  /**
   * The highest offset that compaction may have removed. Without one after its start, a transaction
   * lacks its marker at the source too, as after an unclean election.
   */
  private long gapOffset;

  MissedMarkers(PartitionLog log) {
    this.log = log;
    this.gapOffset = log.config().compact() ? log.logEndOffset() - 1 : -1;
  }

  /**
   * Returns the first offset of such a transaction, or -1. Call with all complete batches before
   * they are appended.
   */
  long findIn(ByteBuffer batches) {
    Set<Long> ended = new HashSet<>();
    BatchHeader batch = new BatchHeader();
    long nextOffset = log.logEndOffset();
    for (int at = batches.position(); at < batches.limit(); at += (int) batch.sizeInBytes()) {
      if (batch.wrap(batches, at).baseOffset() > nextOffset || batch.recordCount() == 0) {
        gapOffset = batch.baseOffset();
      }
      nextOffset = batch.lastOffset() + 1;
      ProducerEntry producer =
          batch.isTransactional() ? log.producers().entry(batch.producerId()) : null;
      long firstOffset = producer == null ? -1 : producer.currentTxnFirstOffset();
      if (producer == null || firstOffset < 0 || ended.contains(batch.producerId())) {
        continue;
      }
      // The append rejects a damaged batch.
      if (firstOffset < gapOffset
          && batch.crcMatches()
          && isAfterMarker(batches, batch, producer)) {
        return firstOffset;
      }
      if (batch.isControl() && batch.recordCount() > 0) {
        ended.add(batch.producerId());
      }
    }
    return -1;
  }

  /** Whether the batch can neither continue nor end the producer's open transaction. */
  private static boolean isAfterMarker(
      ByteBuffer batches, BatchHeader batch, ProducerEntry producer) {
    if (!batch.isControl()) {
      return batch.producerEpoch() > producer.epoch();
    }
    // A commit raises the epoch by at most one (KIP-890). An emptied marker ends nothing.
    EndMarker marker = BatchRecords.endMarker(batches, batch.position());
    return marker == null || (marker.commit() && batch.producerEpoch() > producer.epoch() + 1);
  }
}

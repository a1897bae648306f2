package dev.tidemark.link;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.ProducerEntry;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.protocol.BatchRecords;
import dev.tidemark.protocol.BatchRecords.EndMarker;
import dev.tidemark.protocol.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds a mirror's open transactions whose markers the source has compacted away. The producer's
 * next commit, or a promotion marker, would make their records readable, although they may have
 * been aborted. A producer of transaction version 1 may leave no such evidence.
 */
final class MissedMarkers {
  private final PartitionLog log;

  /** The base offset of the last batch that was empty or followed a gap, in this leader epoch. */
  private long gapOffset = -1;

  MissedMarkers(PartitionLog log) {
    this.log = log;
  }

  /**
   * Returns the first offset of such a transaction, or -1. Call with all complete batches before
   * they are appended.
   */
  long findIn(ByteBuffer batches) throws IOException {
    Set<Long> ended = new HashSet<>();
    BatchHeader batch = new BatchHeader();
    long nextOffset = log.logEndOffset();
    for (int at = batches.position(); at < batches.limit(); at += (int) batch.sizeInBytes()) {
      if (batch.wrap(batches, at).baseOffset() > nextOffset || batch.recordCount() == 0) {
        gapOffset = batch.baseOffset();
      }
      nextOffset = batch.lastOffset() + 1;
      if (batch.isControl() && !batch.crcMatches()) {
        return -1; // the append rejects it
      }
      for (ProducerEntry producer : contradictedBy(batches, batch)) {
        long firstOffset = producer.currentTxnFirstOffset();
        if (firstOffset >= 0
            && !ended.contains(producer.producerId())
            && batch.crcMatches()
            && mayHaveGapAfter(firstOffset)) {
          return firstOffset;
        }
      }
      if (batch.isControl() && batch.recordCount() > 0) {
        ended.add(batch.producerId());
      }
    }
    return -1;
  }

  /** Without a gap, the source has the same unended transaction, as after an unclean election. */
  private boolean mayHaveGapAfter(long offset) throws IOException {
    return offset < gapOffset || log.compaction().mayHaveGapsFrom(offset);
  }

  /** The producers whose transactions had ended when the source appended this batch. */
  private List<ProducerEntry> contradictedBy(ByteBuffer batches, BatchHeader batch) {
    if (EpochMarker.isPromotion(batch, batches)) {
      return log.producers().entries();
    }
    ProducerEntry producer =
        batch.isTransactional() ? log.producers().entry(batch.producerId()) : null;
    return producer != null && isAfterMarker(batches, batch, producer)
        ? List.of(producer)
        : List.of();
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

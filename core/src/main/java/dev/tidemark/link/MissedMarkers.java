package dev.tidemark.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.producer.ProducerEntry;
import dev.tidemark.log.producer.ProducerWindow;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import dev.tidemark.protocol.batch.BatchRecords.EndMarker;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds a mirror's open transactions whose markers the source has compacted away. The producer's
 * next commit, or a promotion, would make their records readable, although they may have been
 * aborted. A producer of transaction version 1 may leave no such evidence.
 *
 * <p>The source may never have had the marker, as after an unclean election, and the copy is then
 * faithful. A cleaner removes a marker only after all batches of its transaction. So the mirror
 * goes on if there is no gap, or if the source still has the last batch and no marker after it.
 */
final class MissedMarkers {
  /** An open transaction, which should have ended before the batch at {@code laterOffset}. */
  private record Suspect(long producerId, long firstOffset, long lastOffset, long laterOffset) {}

  private final PartitionLog log;
  private final Set<Suspect> cleared = new HashSet<>();
  private @Nullable Suspect suspect;

  /** How far the source has been read again for the suspect. */
  private long nextOffset;

  MissedMarkers(PartitionLog log) {
    this.log = log;
  }

  void reset() {
    suspect = null;
    cleared.clear();
  }

  /** The offset at which the source must be fetched for {@link #onFetched}, or -1. */
  long wantedOffset() {
    return suspect == null ? -1 : nextOffset;
  }

  /**
   * Takes complete batches. Returns the first offset of the transaction if its marker may have been
   * missed, or -1.
   */
  long onFetched(ByteBuffer batches) {
    Suspect asked = requireNonNull(suspect);
    BatchHeader batch = new BatchHeader();
    for (int at = batches.position(); at < batches.limit(); at += (int) batch.sizeInBytes()) {
      boolean isOwn = batch.wrap(batches, at).producerId() == asked.producerId;
      if (nextOffset == asked.lastOffset && !(isOwn && batch.lastOffset() == nextOffset)) {
        return asked.firstOffset;
      }
      if (batch.baseOffset() >= asked.laterOffset) {
        cleared.add(asked);
        suspect = null;
        break;
      }
      if (isOwn && batch.isControl()) {
        return asked.firstOffset; // the gap was copied from a replica that had compacted further
      }
      nextOffset = batch.lastOffset() + 1;
    }
    return -1;
  }

  /** Whether these complete batches may be appended. If not, there is a {@link #wantedOffset}. */
  boolean allows(ByteBuffer batches) throws IOException {
    long endOffset = log.logEndOffset();
    boolean hasGap = false;
    Set<Long> settled = new HashSet<>();
    BatchHeader batch = new BatchHeader();
    for (int at = batches.position(); at < batches.limit(); at += (int) batch.sizeInBytes()) {
      if (batch.wrap(batches, at).isControl() && !batch.crcMatches()) {
        return true; // the append rejects it
      }
      hasGap |= batch.baseOffset() > endOffset || batch.recordCount() == 0;
      endOffset = batch.lastOffset() + 1;
      for (ProducerEntry producer : contradictedBy(batches, batch)) {
        long id = producer.producerId();
        long firstOffset = producer.currentTxnFirstOffset();
        long lastOffset = Math.max(firstOffset, log.producers().lastOffsetOf(id));
        if (firstOffset >= 0 && lastOffset >= log.logStartOffset() && settled.add(id)) {
          Suspect found = new Suspect(id, firstOffset, lastOffset, batch.baseOffset());
          if (!cleared.contains(found)
              && batch.crcMatches()
              && (hasGap || log.compaction().mayHaveGapsFrom(lastOffset))) {
            nextOffset = lastOffset;
            suspect = found;
            return false;
          }
        }
      }
      if (batch.isControl() && batch.recordCount() > 0) {
        settled.add(batch.producerId());
      }
    }
    cleared.removeIf(one -> one.laterOffset < log.logEndOffset());
    return true;
  }

  /** The producers whose transactions had ended when the source appended this batch. */
  private List<ProducerEntry> contradictedBy(ByteBuffer batches, BatchHeader batch) {
    if (EpochMarker.isPromotion(batch, batches)) {
      return log.producers().entries();
    }
    ProducerWindow oldest = log.producers().oldestOpen();
    if (oldest != null && followsPromotion(batches, batch, oldest.txnFirstOffset())) {
      return log.producers().entries();
    }
    ProducerEntry producer =
        batch.isTransactional() ? log.producers().entry(batch.producerId()) : null;
    return producer != null && isAfterMarker(batches, batch, producer)
        ? List.of(producer)
        : List.of();
  }

  /** Whether the batch comes after the abort markers of a promotion above {@code offset}. */
  private boolean followsPromotion(ByteBuffer batches, BatchHeader batch, long offset) {
    int epoch = log.epochs().epochForOffset(offset);
    if (epoch < 0 || batch.leaderEpoch() - epoch < TopicLink.PROMOTION_EPOCHS) {
      return false;
    }
    if (!batch.isControl()) {
      return batch.recordCount() > 0;
    }
    EndMarker marker = BatchRecords.endMarker(batches, batch.position());
    return marker != null && marker.commit();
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

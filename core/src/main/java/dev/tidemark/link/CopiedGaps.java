package dev.tidemark.link;

import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which gaps in the source's offsets a mirror believes. No CRC covers a batch's base
 * offset, so a damaged one looks like a gap that compaction has left, unless a later batch
 * contradicts it. A response's last batch is therefore held back if it follows a gap, until a Fetch
 * at its own offset returns it too.
 */
final class CopiedGaps {
  private record Suspect(long baseOffset, long crc) {}

  private @Nullable Suspect suspect;

  long fetchOffset(long logEndOffset) {
    return suspect == null ? logEndOffset : suspect.baseOffset;
  }

  void reset() {
    suspect = null;
  }

  /** Whether the response to {@link #fetchOffset} refutes the batch that was held back. */
  boolean isRefutedBy(BatchHeader first) {
    return suspect != null && !suspect.equals(new Suspect(first.baseOffset(), first.crc()));
  }

  /** The part of these complete batches that may be appended. Call unless {@link #isRefutedBy}. */
  ByteBuffer trusted(ByteBuffer batches, long logEndOffset) {
    long expected = fetchOffset(logEndOffset);
    suspect = null;
    BatchHeader batch = new BatchHeader();
    int at = batches.position();
    while (at + batch.wrap(batches, at).sizeInBytes() < batches.limit()) {
      expected = batch.lastOffset() + 1;
      at += (int) batch.sizeInBytes();
    }
    if (batch.baseOffset() <= expected) {
      return batches;
    }
    // After other batches, it is the next response's first, which usually has a successor.
    suspect = at == batches.position() ? new Suspect(batch.baseOffset(), batch.crc()) : null;
    return batches.duplicate().limit(at);
  }
}

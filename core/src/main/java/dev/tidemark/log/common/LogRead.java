package dev.tidemark.log.common;

import dev.tidemark.env.FileSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The result of a read: complete batches from one segment, and the log's offsets at that moment.
 * The receiver must release the slice.
 *
 * @param slice the batches, or null if there is nothing to read
 * @param length in bytes; 0 without a slice
 * @param startOffset the requested offset; the first batch may start below it
 * @param nextOffset the offset for the next read; {@code startOffset} if nothing was read
 */
public record LogRead(
    @Nullable FileSlice slice,
    int length,
    long startOffset,
    long nextOffset,
    long logStartOffset,
    long logEndOffset) {
  /** Which batches a read returns. */
  public enum Batches {
    /** All, for a reader that copies or compares them. */
    AS_STORED,
    /** All but the empty ones. A read of only those has no slice, and yet a later next offset. */
    WITH_RECORDS
  }

  public boolean isEmpty() {
    return slice == null;
  }

  /** Copies the first {@code maxBytes} of the batches to the heap and releases the slice. */
  public ByteBuffer copyAndRelease(int maxBytes) throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(Math.min(length, maxBytes));
    if (slice != null) {
      try {
        while (copy.hasRemaining()) {
          if (slice.read(copy, copy.position()) <= 0) {
            throw new IOException("The segment ends inside the batches from offset " + startOffset);
          }
        }
      } finally {
        slice.release();
      }
    }
    return copy.flip();
  }
}

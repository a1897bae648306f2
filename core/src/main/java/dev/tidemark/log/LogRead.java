package dev.tidemark.log;

import dev.tidemark.env.FileSlice;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Whole record batches from one segment, and the log's bounds at that same moment. Whoever gets it
 * releases the slice.
 *
 * @param slice the batches, or null when there is nothing to read
 * @param length bytes, 0 without a slice
 * @param startOffset the offset that was asked for; the first batch may begin below it
 * @param nextOffset where the next read goes on; the start offset when nothing was read
 * @param logStartOffset the log start offset
 * @param logEndOffset the log end offset, exclusive
 */
public record LogRead(
    @Nullable FileSlice slice,
    int length,
    long startOffset,
    long nextOffset,
    long logStartOffset,
    long logEndOffset) {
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

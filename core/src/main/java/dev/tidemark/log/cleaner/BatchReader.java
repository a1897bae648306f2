package dev.tidemark.log.cleaner;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates runs of complete batches for the cleaner. Its buffer grows to fit the largest
 * batch.
 */
public final class BatchReader {
  private final BatchHeader header = new BatchHeader();
  private ByteBuffer buffer;

  private final @Nullable StoredBatchRules rules;

  /** Where the previous read ended, so that the next can check the order of offsets. */
  private CleaningPlan.@Nullable Source lastSource;

  private int nextPosition;
  private long nextOffset;

  public BatchReader(int bufferBytes, @Nullable StoredBatchRules rules) {
    this.rules = rules;
    this.buffer = ByteBuffer.allocate(Math.max(bufferBytes, BatchHeader.SIZE));
  }

  /**
   * Returns at least one complete batch from {@code position} on. The buffer is valid until the
   * next call.
   *
   * @throws CorruptLogException if a batch is damaged
   */
  public ByteBuffer read(LogFile file, int position, CleaningPlan.Source source)
      throws IOException {
    int end = source.size();
    if (end - position < BatchHeader.SIZE) {
      throw damaged(file, position);
    }
    if (position != nextPosition || !source.equals(lastSource)) {
      nextOffset = source.baseOffset();
    }
    fill(file, position, end);
    int bytes = validBytes(file, position, source);
    if (bytes == 0) {
      header.wrap(buffer, 0);
      buffer = ByteBuffer.allocate((int) header.sizeInBytes());
      fill(file, position, end);
      bytes = validBytes(file, position, source);
    }
    lastSource = source;
    nextPosition = position + bytes;
    return buffer.limit(bytes).position(0);
  }

  private void fill(LogFile file, int position, int end) throws IOException {
    buffer.clear().limit(Math.min(buffer.capacity(), end - position));
    int wanted = buffer.limit();
    if (file.read(buffer, position) != wanted) {
      throw new IOException(file.path() + " is shorter than " + end + " bytes");
    }
    buffer.flip();
  }

  /**
   * Returns the total size of the complete batches in the buffer, after validating them. The CRC
   * does not cover the base offset, so offsets are checked against the segment's range.
   */
  private int validBytes(LogFile file, int position, CleaningPlan.Source source)
      throws CorruptLogException {
    int at = 0;
    while (buffer.limit() - at >= BatchHeader.SIZE) {
      header.wrap(buffer, at);
      long size = header.sizeInBytes();
      if (size < BatchHeader.SIZE
          || header.magic() != BatchHeader.MAGIC_V2
          || size > source.size() - position - (long) at
          || header.lastOffsetDelta() < 0
          || header.baseOffset() < source.baseOffset()
          || header.lastOffset() >= source.endOffset()) {
        throw damaged(file, position + at);
      }
      if (size > buffer.limit() - at) {
        return at;
      }
      if (!header.crcMatches()
          || (rules != null && rules.violation(header, nextOffset, source.endOffset()) != null)) {
        throw damaged(file, position + at);
      }
      nextOffset = header.lastOffset() + 1;
      at += (int) size;
    }
    return at;
  }

  private static CorruptLogException damaged(LogFile file, int position) {
    return new CorruptLogException(
        "%s is damaged at position %d; restore the partition from a backup"
            .formatted(file.path(), position));
  }
}

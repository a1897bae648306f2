package dev.tidemark.log.segment;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Iterates over the batches of an open log, and throws at damage. So {@link #next} returns false
 * only at the end, and no reader can take a damaged header for the end of a segment.
 *
 * <p>A batch's CRC covers neither its length, its base offset nor its leader epoch. Each step
 * therefore checks the header against the previous batch and the expected range. A raised base
 * offset looks like a compaction gap until the next step, so a reader that stops early must
 * {@linkplain #confirm confirm} its last batch.
 */
public final class BatchCursor extends BatchScanner {
  private StoredBatchRules rules = StoredBatchRules.ANY_EPOCH;
  private long endOffset = Long.MAX_VALUE;
  private long previousEndOffset;
  private long nextOffset;

  /** Starts at a batch boundary, where no offset below {@code minOffset} is expected. */
  public BatchCursor(LogFile file, int position, int end, ByteBuffer buffer, long minOffset) {
    super(file, position, end, buffer);
    this.nextOffset = minOffset;
  }

  /** Also rejects offsets below this one, where an earlier cursor has stopped. */
  public BatchCursor from(long offset) {
    nextOffset = Math.max(nextOffset, offset);
    return this;
  }

  /** Also rejects offsets at or above the segment's end offset. */
  public BatchCursor below(long segmentEndOffset) {
    endOffset = segmentEndOffset;
    return this;
  }

  /** Also rejects leader epochs that contradict the log's. */
  public BatchCursor withEpochs(StoredBatchRules ofLog) {
    rules = ofLog;
    return this;
  }

  /** Advances to the next batch. Throws {@link CorruptLogException} if its header is damaged. */
  @Override
  public boolean next() throws IOException {
    previousEndOffset = nextOffset;
    if (!super.next()) {
      if (fault() != null) {
        throw damaged("it " + fault());
      }
      return false;
    }
    String violation = rules.violation(header(), nextOffset, endOffset);
    if (violation != null) {
      throw damaged(violation);
    }
    nextOffset = header().lastOffset() + 1;
    return true;
  }

  /**
   * The offset after the batch before {@link #position}, or the lowest expected one if there is
   * none.
   */
  long previousEndOffset() {
    return previousEndOffset;
  }

  /** The offset after the last valid batch so far. */
  public long nextOffset() {
    return nextOffset;
  }

  /** Throws unless the current batch's CRC matches. */
  public void requireCrc() throws IOException {
    if (!crcMatches()) {
      throw damaged("a batch's CRC does not match");
    }
  }

  /**
   * Ends the scan, and throws if the next batch overlaps the current one. Other damage there does
   * not concern this reader.
   */
  public void confirm() throws IOException {
    if (super.next() && header().baseOffset() < nextOffset) {
      throw damaged(StoredBatchRules.OUT_OF_ORDER);
    }
  }

  /** Ends the scan, and returns whether another batch follows without an offset gap. */
  boolean isContinued() throws IOException {
    return super.next() && header().baseOffset() == nextOffset;
  }

  private CorruptLogException damaged(String cause) {
    return damaged(path(), position(), cause);
  }

  static CorruptLogException damaged(String path, long position, String cause) {
    return new CorruptLogException(
        "%s is damaged at position %d: %s. Run 'tidemark verify' to repair it from another replica, or restore it from a backup"
            .formatted(path, position, cause));
  }
}

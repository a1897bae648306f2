package dev.tidemark.log.cleaner;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.segment.BatchCursor;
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

  private ByteBuffer buffer;

  private final StoredBatchRules rules;

  /** Where the previous read ended, so that the next can check the order of offsets. */
  private CleaningPlan.@Nullable Source lastSource;

  private int nextPosition;
  private long nextOffset;

  public BatchReader(int bufferBytes, @Nullable StoredBatchRules rules) {
    this.rules = rules == null ? StoredBatchRules.ANY_EPOCH : rules;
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
    boolean continues = position == nextPosition && source.equals(lastSource);
    BatchCursor cursor =
        new BatchCursor(
                file, position, source.size(), buffer, continues ? nextOffset : source.baseOffset())
            .below(source.endOffset())
            .withEpochs(rules);
    do {
      cursor.next();
      cursor.requireCrc();
      cursor.loadBatch();
    } while (cursor.isNextLoaded());
    buffer = cursor.buffer();
    lastSource = source;
    nextPosition = (int) cursor.nextPosition();
    nextOffset = cursor.nextOffset();
    return buffer.limit(nextPosition - position).position(0);
  }
}

package dev.tidemark.log;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.segment.StoredBatchRules;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Copies and validates the result of a read. Used where the broker itself uses or decodes the
 * records, since no Kafka consumer checks their CRC then.
 */
public final class VerifiedReads {
  private VerifiedReads() {}

  /**
   * Returns all batches of {@code read} and releases it. Throws {@link CorruptLogException} if one
   * is damaged.
   */
  public static ByteBuffer batches(PartitionLog log, LogRead read) throws IOException {
    ByteBuffer batches = read.copyAndRelease(Integer.MAX_VALUE);
    require(log, read, rulesOf(log).violationIn(batches, 0, endOffset(read)));
    return batches;
  }

  /**
   * Returns the first header of a non-empty read and releases it. Validates the header, but not the
   * CRC.
   */
  public static BatchHeader firstHeader(PartitionLog log, LogRead read) throws IOException {
    BatchHeader header = new BatchHeader().wrap(read.copyAndRelease(BatchHeader.SIZE), 0);
    require(log, read, rulesOf(log).violation(header, 0, endOffset(read)));
    return header;
  }

  private static long endOffset(LogRead read) {
    return Math.min(read.nextOffset(), read.logEndOffset());
  }

  private static StoredBatchRules rulesOf(PartitionLog log) {
    return new StoredBatchRules(log.state().epochs(), log.logStartOffset());
  }

  private static void require(PartitionLog log, LogRead read, @Nullable String fault)
      throws CorruptLogException {
    if (fault != null) {
      throw new CorruptLogException(
          "%s is damaged at or after offset %d (%s). Run '%s' to repair it"
              .formatted(
                  log.id(),
                  read.startOffset(),
                  fault,
                  SuggestedCommand.of("verify", log.id().topic(), "")));
    }
  }
}

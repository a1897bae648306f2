package dev.tidemark.log;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.protocol.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Copies what a read has found, for a broker that acts on it or decodes it for a client. Such a
 * client cannot check a CRC as a Kafka consumer does.
 */
public final class VerifiedReads {
  private VerifiedReads() {}

  /**
   * All batches of {@code read}, which is released. Throws {@link CorruptLog} if one is damaged.
   */
  public static ByteBuffer batches(PartitionLog log, LogRead read) throws IOException {
    ByteBuffer batches = read.copyAndRelease(Integer.MAX_VALUE);
    require(log, read, rulesOf(log).faultIn(batches, 0, endOffset(read)));
    return batches;
  }

  /** The same for the first header of a read that is not empty; it cannot check the CRC. */
  public static BatchHeader firstHeader(PartitionLog log, LogRead read) throws IOException {
    BatchHeader header = new BatchHeader().wrap(read.copyAndRelease(BatchHeader.SIZE), 0);
    require(log, read, rulesOf(log).violation(header, 0, endOffset(read)));
    return header;
  }

  private static long endOffset(LogRead read) {
    return Math.min(read.nextOffset(), read.logEndOffset());
  }

  private static BatchRules rulesOf(PartitionLog log) {
    return new BatchRules(log.state().epochs, log.logStartOffset());
  }

  private static void require(PartitionLog log, LogRead read, @Nullable String fault)
      throws CorruptLog {
    if (fault != null) {
      throw new CorruptLog(
          "%s is damaged at or after offset %d (%s). Run '%s' to repair it"
              .formatted(
                  log.id(),
                  read.startOffset(),
                  fault,
                  SuggestedCommand.of("verify", log.id().topic(), "")));
    }
  }
}

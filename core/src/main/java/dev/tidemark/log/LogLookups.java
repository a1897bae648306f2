package dev.tidemark.log;

import dev.tidemark.log.common.TimestampedOffset;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Searches a log by offset or timestamp. */
public final class LogLookups {
  private final PartitionLog log;
  private final LogStatus status;

  LogLookups(PartitionLog log) {
    this.log = log;
    this.status = log.status();
  }

  /**
   * Throws if the first batch of a read at {@code startOffset} has a damaged base offset. Call
   * before reading for a client that cannot detect such damage itself.
   */
  public void checkBaseOffset(long startOffset) throws IOException {
    log.requireOpen();
    try {
      log.reader().checkBaseOffset(startOffset);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /** The size of the batches between two batch boundaries, not counting deleted ones. */
  public long bytesBetween(long startOffset, long endOffsetExclusive) throws IOException {
    log.requireOpen();
    try {
      return log.reader().bytesBelow(endOffsetExclusive) - log.reader().bytesBelow(startOffset);
    } catch (IOException e) {
      throw status.readFailed(e);
    }
  }

  /** The first record below the end offset with at least this timestamp, or null. */
  public @Nullable TimestampedOffset offsetForTimestamp(long timestampMs, long endOffsetExclusive)
      throws IOException {
    log.requireOpen();
    return log.reader().offsetForTimestamp(timestampMs, endOffsetExclusive);
  }

  /** The first record with the largest timestamp below the end offset (KIP-734), or null. */
  public @Nullable TimestampedOffset maxTimestamp(long endOffsetExclusive) throws IOException {
    log.requireOpen();
    return log.reader().maxTimestamp(endOffsetExclusive);
  }
}

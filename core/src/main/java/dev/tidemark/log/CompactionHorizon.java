package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A file in the partition directory with the highest high watermark at which a cleaner pass
 * started. Records below it may have caused older ones to be removed, so truncating them leaves the
 * log incomplete. The current high watermark cannot replace the file, because it restarts from an
 * older checkpoint after a crash. All methods block.
 *
 * <p>The file holds the offset (8 bytes), the leader epoch of the record before it (4) and a
 * CRC-32C (4). It applies only while the log has that record, so a truncation need not update it.
 */
public final class CompactionHorizon {
  public static final String FILE = FileNames.TIDEMARK_PREFIX + "compacted";

  private static final int CRC_POSITION = Long.BYTES + Integer.BYTES;
  private static final int SIZE = CRC_POSITION + Integer.BYTES;

  private CompactionHorizon() {}

  /** Returns 0 if the file is missing or damaged, or if its record has been truncated. */
  static long read(Directory partition, LeaderEpochs epochs, long logEndOffset) throws IOException {
    if (!partition.exists(FILE)) {
      return 0;
    }
    byte[] bytes = partition.readAll(FILE);
    ByteBuffer file = ByteBuffer.wrap(bytes);
    if (bytes.length != SIZE || file.getInt(CRC_POSITION) != crc(bytes)) {
      return 0;
    }
    long offset = file.getLong();
    return offset <= logEndOffset && epochs.epochForOffset(offset - 1) == file.getInt()
        ? offset
        : 0;
  }

  /** Raises the horizon durably. Call before a pass replaces its first segment. */
  static void raise(CleaningPlan plan) throws IOException {
    long offset = plan.section().highWatermark();
    if (offset > read(plan.dir(), plan.epochs(), plan.section().mustBeSyncedTo())) {
      byte[] bytes = new byte[SIZE];
      ByteBuffer file = ByteBuffer.wrap(bytes);
      file.putLong(offset).putInt(plan.epochs().epochForOffset(offset - 1));
      file.putInt(crc(bytes));
      plan.dir().writeAtomically(FILE, bytes);
    }
  }

  private static int crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, CRC_POSITION);
    return (int) crc.getValue();
  }
}

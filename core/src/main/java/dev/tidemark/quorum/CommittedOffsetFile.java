package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores a lower bound of the metadata log's high watermark, because kafka-raft has no high
 * watermark after a reopen or restart. The log is synced up to this offset, so one that ends below
 * it has lost records.
 *
 * <p>The file holds the offset, its bitwise complement and the offset again. It is overwritten in
 * place and synced only once each time the log is opened: an older value is still a lower bound,
 * and a torn value is read as 0. Releases up to 0.2.0 wrote only the first two fields, and did so
 * before the log was synced, so their value proves no loss.
 */
final class CommittedOffsetFile {
  private static final Logger LOG = LoggerFactory.getLogger(CommittedOffsetFile.class);
  static final String FILE = "tidemark-committed-offset";
  private static final int BYTES = 3 * Long.BYTES;
  private static final int OLD_BYTES = 2 * Long.BYTES;

  private final Directory dir;
  private final long storedOffset;
  private long offset;
  private boolean synced;
  private boolean failing;

  /** Reads the file. {@code knownOffset} is the value from before this process reopened the log. */
  CommittedOffsetFile(Directory dir, long knownOffset) throws IOException {
    this.dir = dir;
    ByteBuffer stored = ByteBuffer.wrap(dir.exists(FILE) ? dir.readAll(FILE) : new byte[0]);
    boolean valid = stored.limit() >= OLD_BYTES && stored.getLong(0) == ~stored.getLong(Long.BYTES);
    this.storedOffset = valid ? stored.getLong(0) : 0;
    boolean wasSynced = stored.limit() == BYTES && stored.getLong(OLD_BYTES) == storedOffset;
    this.offset = Math.max(knownOffset, wasSynced ? storedOffset : 0);
  }

  /** Adopts an earlier release's value, as far as the log reaches. */
  void onRecovered(long logEndOffset) {
    offset = Math.max(offset, Math.min(storedOffset, logEndOffset));
  }

  long offset() {
    return offset;
  }

  /**
   * Raises the stored offset, up to which the log must be synced. A failed write does not fail the
   * log, since commits do not depend on this file.
   */
  void advanceTo(long highWatermark) {
    if (highWatermark <= offset) {
      return;
    }
    offset = highWatermark;
    try (LogFile file = dir.open(FILE, OpenMode.READ_WRITE)) {
      file.write(
          ByteBuffer.allocate(BYTES).putLong(offset).putLong(~offset).putLong(offset).flip(), 0);
      if (!synced) {
        file.sync();
        dir.sync();
        synced = true;
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.warn("Cannot write {}/{}: {}", dir.path(), FILE, e.getMessage());
      }
      failing = true;
    }
  }
}

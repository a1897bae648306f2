package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * A marker file with the offset from which several batches were written with a single sync.
 * Normally each batch is synced before the next, so damage before the last batch is a disk fault
 * and is reported. Damage after the marked offset may be a write torn by a power loss, so the log
 * is truncated to the last complete batch.
 */
final class UnsyncedMarker {
  static final String FILE = "tidemark-written-from";

  private final Directory dir;
  private boolean exists;

  UnsyncedMarker(Directory dir) throws IOException {
    this.dir = dir;
    this.exists = dir.exists(FILE);
  }

  /** The marked offset; Long.MAX_VALUE if there is no marker. */
  long read() throws IOException {
    if (!exists) {
      return Long.MAX_VALUE;
    }
    String text = new String(dir.readAll(FILE), StandardCharsets.UTF_8).trim();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      return 0; // the committed offset still limits what recovery takes for a torn write
    }
  }

  /** Durably marks that several batches will be written from {@code offset} on. */
  void write(long offset) throws IOException {
    dir.writeAtomically(FILE, (offset + "\n").getBytes(StandardCharsets.UTF_8));
    exists = true;
  }

  /**
   * Deletes the marker once the log is synced. The deletion need not be durable: if a power loss
   * restores the marker, the next start is only more tolerant of damage.
   */
  void delete() throws IOException {
    if (exists) {
      dir.delete(FILE);
      exists = false;
    }
  }
}

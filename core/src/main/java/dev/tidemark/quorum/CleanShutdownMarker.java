package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;

/**
 * A marker file with the end offset of a metadata log that was closed cleanly. If the log is
 * shorter at the next start, it was truncated or lost files, which must not be mistaken for an
 * interrupted write. The file does not exist while the log is open.
 */
final class CleanShutdownMarker {
  static final String FILE = "tidemark-clean-end";

  private CleanShutdownMarker() {}

  /** The end offset at the clean shutdown; empty if there was none. */
  static OptionalLong read(Directory dir) throws IOException {
    if (!dir.exists(FILE)) {
      return OptionalLong.empty();
    }
    String text = new String(dir.readAll(FILE), StandardCharsets.UTF_8).trim();
    try {
      return OptionalLong.of(Long.parseLong(text));
    } catch (NumberFormatException e) {
      return OptionalLong.empty(); // checked as after an unclean shutdown
    }
  }

  /** Deletes the marker durably. Call before writing to the log. */
  static void delete(Directory dir) throws IOException {
    if (dir.exists(FILE)) {
      dir.delete(FILE);
      dir.sync();
    }
  }

  /**
   * Closes a log, and writes the marker if the close is clean.
   *
   * @param clean whether the whole log is valid
   */
  static void close(PartitionLog log, boolean clean) throws IOException {
    long endOffset = log.logEndOffset();
    log.close(clean);
    if (clean) {
      log.dir().writeAtomically(FILE, (endOffset + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }
}

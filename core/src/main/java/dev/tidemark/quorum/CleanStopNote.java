package dev.tidemark.quorum;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpening;
import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** A marker file with the end offset of a metadata log that was closed cleanly. If the log is shorter at the next start, it was truncated or lost files, which must not be mistaken for an interrupted write. The file does not exist while the log is open. */
final class CleanStopNote {
  static final String FILE = "tidemark-clean-end";

  private CleanStopNote() {}

  /** How to open a log whose appends were all synced. After a clean shutdown, the end offset is checked too. */
  static LogOpening opening(Directory folder) throws IOException {
    if (folder.exists(FILE)) {
      String text = new String(folder.readAll(FILE), StandardCharsets.UTF_8).trim();
      try {
        return LogOpening.ofSyncedAppends(Long.parseLong(text));
      } catch (NumberFormatException e) {
        return LogOpening.ofSyncedAppends(); // checked as after an unclean shutdown
      }
    }
    return LogOpening.ofSyncedAppends();
  }

  /** Deletes the marker durably. Call before writing to the log. */
  static void delete(Directory folder) throws IOException {
    if (folder.exists(FILE)) {
      folder.delete(FILE);
      folder.sync();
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
      log.folder().writeAtomically(FILE, (endOffset + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }
}

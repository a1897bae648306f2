package dev.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.Directory;
import java.io.IOException;

/**
 * How far compaction has removed tombstones and transaction markers from a log, or from the log
 * that it was copied from. A replica that ends below {@code endOffset} may have missed some of
 * them, and so may still hold deleted or aborted records, unless it has the same purge mark. See
 * docs/decisions/0039-missed-tombstones.md.
 *
 * @param endOffset the offset after the highest removed tombstone or marker
 * @param stamp changes with every removal. The end offset alone may not change, since markers are
 *     not removed in offset order
 */
public record PurgeMark(long endOffset, long stamp) {
  public static final PurgeMark NONE = new PurgeMark(0, 0);

  /** A file in the partition directory, with both numbers on one line. */
  public static final String FILE = FileNames.TIDEMARK_PREFIX + "purged";

  /**
   * Reads the partition's purge mark. Blocks. If the file is damaged, assumes that anything below
   * {@code logEndOffset} may have been removed.
   */
  public static PurgeMark read(Directory partition, long logEndOffset) throws IOException {
    if (!partition.exists(FILE)) {
      return NONE;
    }
    String[] fields = new String(partition.readAll(FILE), UTF_8).strip().split(" ", -1);
    try {
      return new PurgeMark(Long.parseLong(fields[0]), Long.parseLong(fields[1]));
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      return new PurgeMark(logEndOffset, 0);
    }
  }

  /** The mark of a copy that has followed this mark's log only up to a lower offset. */
  public PurgeMark limitedTo(long logEndOffset) {
    return logEndOffset == 0 ? NONE : new PurgeMark(logEndOffset, stamp + 1);
  }

  /** Replaces the file durably. Blocks. */
  public void write(Directory partition) throws IOException {
    partition.writeAtomically(FILE, (endOffset + " " + stamp + "\n").getBytes(UTF_8));
  }
}

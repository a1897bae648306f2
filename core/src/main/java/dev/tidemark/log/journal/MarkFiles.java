package dev.tidemark.log.journal;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.util.List;

/**
 * The empty files in a partition directory that say which journal entries a replay applies to it.
 */
public final class MarkFiles {
  private static final String PREFIX = FileNames.TIDEMARK_PREFIX + "journaled-";

  /** Takes the place of the last mark, so that a directory without any has lost its mark. */
  private static final String ENDED = PREFIX + "none";

  private MarkFiles() {}

  public static String fileName(long token) {
    return PREFIX + Long.toUnsignedString(token);
  }

  /** The names of the marks in a partition directory that have not ended. */
  public static List<String> allIn(Directory partition) throws IOException {
    return partition.list().stream()
        .filter(name -> name.startsWith(PREFIX) && !name.equals(ENDED))
        .toList();
  }

  /** Whether the directory has no mark, not even an ended one. */
  static boolean isLostIn(Directory partition) throws IOException {
    return !partition.exists(ENDED) && allIn(partition).isEmpty();
  }

  static void createEnded(Directory partition) throws IOException {
    partition.open(ENDED, Directory.OpenMode.READ_WRITE).close();
    partition.sync();
  }

  /** Ends a mark, if it exists. Durable after a sync of the directory. */
  public static void end(Directory partition, String name) throws IOException {
    if (partition.exists(name)) {
      partition.rename(name, ENDED);
    }
  }

  /** Creates the file in place of any older mark. Durable after a sync of the directory. */
  public static void create(Directory partition, long token) throws IOException {
    List<String> older = allIn(partition);
    partition.open(fileName(token), Directory.OpenMode.READ_WRITE).close();
    partition.delete(ENDED);
    for (String name : older) {
      partition.delete(name);
    }
  }
}

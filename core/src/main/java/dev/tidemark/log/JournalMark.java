package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;

/**
 * Permits the {@link Journal} to write into one segment of one log. On disk it is an empty file in
 * the partition directory with a random token in its name, and a replay applies only the entries
 * that have this token.
 *
 * <p>A mark ends when its segment rolls or the log is truncated. The next flush then syncs the
 * segment and replaces the file, before a truncation shortens the segment or the cleaner may
 * replace it. A partition that is created or copied again has a new directory, without the file. So
 * a replay writes only bytes that the segment already had at the same position.
 */
final class JournalMark {
  private static final String PREFIX = FileNames.TIDEMARK_PREFIX + "journaled-";

  /** Takes the place of the last mark, so that a directory without any has lost its mark. */
  private static final String ENDED = PREFIX + "none";

  final PartitionLog log;
  final Segment segment;
  final long token;
  private final int truncations;

  /** The size of the segment's durable part; -1 until the mark's file is durable. */
  private int durableBytes = -1;

  JournalMark(PartitionLog log, long token) {
    this.log = log;
    this.segment = log.state().segments.active();
    this.token = token;
    this.truncations = log.state().truncations;
  }

  boolean hasEnded() {
    return log.state().segments.active() != segment || log.state().truncations != truncations;
  }

  int durableBytes() {
    return durableBytes;
  }

  void onDurable(int bytes) {
    durableBytes = Math.max(durableBytes, bytes);
  }

  String fileName() {
    return fileName(token);
  }

  static String fileName(long token) {
    return PREFIX + Long.toUnsignedString(token);
  }

  /** The names of the marks in a partition directory that have not ended. */
  static List<String> allIn(Directory partition) throws IOException {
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
  static void end(Directory partition, String name) throws IOException {
    if (partition.exists(name)) {
      partition.rename(name, ENDED);
    }
  }

  /** Creates the file in place of any older mark. Durable after a sync of the directory. */
  void create(Directory partition) throws IOException {
    List<String> older = allIn(partition);
    partition.open(fileName(), Directory.OpenMode.READ_WRITE).close();
    partition.delete(ENDED);
    for (String name : older) {
      partition.delete(name);
    }
  }
}

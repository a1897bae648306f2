package dev.tidemark.log.file;

import java.util.List;

/**
 * The names of the files in a partition directory, which follow Kafka's. A segment's files are
 * named after its base offset.
 */
public final class FileNames {
  public static final String LOG = ".log";
  public static final String OFFSET_INDEX = ".index";
  public static final String TIME_INDEX = ".timeindex";
  public static final String TXN_INDEX = ".txnindex";
  public static final String SNAPSHOT = ".snapshot";
  public static final String DELETED = ".deleted";
  public static final String CLEANED = ".cleaned";
  public static final String SWAP = ".swap";
  public static final String TEMPORARY = ".tmp";
  public static final String EPOCHS = "leader-epoch-checkpoint";
  public static final String METADATA = "partition.metadata";

  /** The suffix of a lost tail, which holds truncated batches and is not part of the log. */
  public static final String LOST_TAIL = ".losttail";

  public static final String LOST_TAILS = "lost-tails";

  /**
   * The suffixes of a segment's files. The log file comes last, because a segment becomes visible
   * once that file exists.
   */
  public static final List<String> SEGMENT_SUFFIXES =
      List.of(OFFSET_INDEX, TIME_INDEX, TXN_INDEX, LOG);

  /** The Raft election state, in the metadata log's directory. */
  public static final String QUORUM = "quorum-state";

  /** The prefix of Tidemark's additional files. */
  public static final String TIDEMARK_PREFIX = "tidemark-";

  /** The suffixes of complete and partial metadata snapshots. */
  static final String CHECKPOINT = ".checkpoint";

  static final String CHECKPOINT_PART = ".checkpoint.part";

  private static final int DIGITS = 20;

  private FileNames() {}

  public static String of(long offset, String suffix) {
    char[] digits = new char[DIGITS];
    long remaining = offset;
    for (int i = DIGITS - 1; i >= 0; i--) {
      digits[i] = (char) ('0' + remaining % 10);
      remaining /= 10;
    }
    return new String(digits).concat(suffix);
  }

  /** Whether the file is left over from an interrupted replacement or deletion. */
  public static boolean isLeftover(String name) {
    return name.endsWith(DELETED)
        || name.endsWith(CLEANED)
        || name.endsWith(SWAP)
        || name.endsWith(TEMPORARY);
  }

  /** The offset in a file name with this suffix, or -1 for any other name. */
  public static long offsetIn(String name, String suffix) {
    if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
      return -1;
    }
    long offset = 0;
    for (int i = 0; i < DIGITS; i++) {
      int digit = name.charAt(i) - '0';
      if (digit < 0 || digit > 9 || offset > (Long.MAX_VALUE - digit) / 10) {
        return -1;
      }
      offset = offset * 10 + digit;
    }
    return offset;
  }
}

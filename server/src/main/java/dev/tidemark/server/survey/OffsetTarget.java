package dev.tidemark.server.survey;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The offset in one partition to which a command or the console moves a group or the log start.
 *
 * @param offset may lie outside the log, which spans {@code earliest} to {@code latest}
 */
public record OffsetTarget(TopicPartition partition, long offset, long earliest, long latest) {
  /** Whether a reset to this time would skip every record, which is rarely meant. */
  public static boolean isInFuture(long timeMs) {
    return timeMs > System.currentTimeMillis();
  }

  /** The closest offset within the log. */
  public long nearest() {
    return Math.max(earliest, Math.min(offset, latest));
  }

  public OffsetTarget at(long other) {
    return new OffsetTarget(partition, other, earliest, latest);
  }

  /**
   * A time stands for the first record at or after it, or for the end if there is none. Search
   * after the lookup of {@code latest}, so that "no such record" holds up to there.
   *
   * @param found the result of ListOffsets for the time, -1 for none
   */
  public OffsetTarget atTime(long found) {
    return at(found < 0 ? latest : Math.min(found, latest));
  }

  /** How many offsets a group would pass without reading them. */
  public long skippedFrom(@Nullable Long committed) {
    return Math.max(0, nearest() - Math.max(earliest, committed == null ? 0 : committed));
  }
}

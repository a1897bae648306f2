package dev.tidemark.cli.records;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * The input lines whose writes failed. Several batches are in flight, so later lines may have been
 * written. The producer's buffer bounds the number of lines. Thread-safe.
 */
final class FailedLines {
  private static final int MAX_SHOWN_RANGES = 10;

  private final NavigableSet<Long> lines = new TreeSet<>();
  private volatile @Nullable Cause cause;

  record Cause(long line, Exception exception) {}

  synchronized void add(long line, Exception exception) {
    lines.add(line);
    Cause known = cause;
    if (known == null || (isCollateral(known.exception()) && !isCollateral(exception))) {
      cause = new Cause(line, exception);
    }
  }

  /** The producer fails the valid records of a rejected batch with a plain KafkaException. */
  private static boolean isCollateral(Exception exception) {
    return exception.getClass().equals(KafkaException.class);
  }

  /** The most specific failure; null if no line has failed. */
  @Nullable Cause cause() {
    return cause;
  }

  /** The lines as text, such as {@code 4, 7-9}. */
  synchronized String ranges() {
    List<String> ranges = new ArrayList<>();
    for (Long first = lines.ceiling(0L); first != null; ) {
      if (ranges.size() == MAX_SHOWN_RANGES) {
        ranges.add("%d more up to %d".formatted(lines.tailSet(first).size(), lines.last()));
        break;
      }
      long last = first;
      while (lines.contains(last + 1)) {
        last++;
      }
      ranges.add(last == first ? first.toString() : first + "-" + last);
      first = lines.higher(last);
    }
    return String.join(", ", ranges);
  }
}

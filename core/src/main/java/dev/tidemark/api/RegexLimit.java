package dev.tidemark.api;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.protocol.Errors;

/**
 * Bounds a client's regular expression before RE2/J compiles it. RE2/J expands counted repetitions,
 * so three nested ones of a thousand exhaust any heap.
 */
public final class RegexLimit {
  private static final double MAX_EXPANDED_LENGTH = 1_000_000;

  /** A count, with the end of a group or of a quotation before it. */
  private static final Pattern REPETITION =
      Pattern.compile("(\\)|\\\\E)?\\{(?:\\d{1,4},)?(\\d{1,4}),?}");

  private RegexLimit() {}

  /** Throws INVALID_REGULAR_EXPRESSION. It assumes that all repeated groups are nested. */
  public static void check(String regex) {
    double groups = 1;
    double atoms = 1;
    for (Matcher found = REPETITION.matcher(regex); found.find(); ) {
      int count = Math.max(1, Integer.parseInt(found.group(2)));
      if (found.group(1) == null) {
        atoms = Math.max(atoms, count);
      } else {
        groups *= count;
      }
    }
    if (regex.length() * atoms * groups > MAX_EXPANDED_LENGTH) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception(
          "The regular expression is too large once its {n} repetitions are expanded. Use * or + instead.");
    }
  }
}

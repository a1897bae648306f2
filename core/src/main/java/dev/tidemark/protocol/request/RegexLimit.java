package dev.tidemark.protocol.request;

import java.util.Collection;
import org.apache.kafka.common.protocol.Errors;

/**
 * Bounds a client's regular expression before it reaches RE2/J, which has no limits of its own. All
 * checks throw INVALID_REGULAR_EXPRESSION.
 */
public final class RegexLimit {
  private static final int MAX_SIZE = 50_000;

  /** A shard's stack of 512 KiB holds about 2,000 frames. */
  private static final int MAX_DEPTH = 1_200;

  private static final long MAX_STEPS_PER_MATCH = 10_000_000;
  private static final long MAX_STEPS_FOR_TOPICS = 200_000_000;

  private final RegexCost cost;

  private RegexLimit(RegexCost cost) {
    this.cost = cost;
  }

  /** Checks that the expression can be compiled. */
  public static RegexLimit check(String regex) {
    RegexCost cost = new RegexCost(regex);
    require(
        cost.size() <= MAX_SIZE,
        "is too large once its {n} repetitions are expanded; the limit is %d characters. Use * or + instead."
            .formatted(MAX_SIZE));
    require(
        cost.depth() <= MAX_DEPTH,
        "is too complex; the limit is about %d alternatives, 290 optional repetitions or 140 nested groups. Use * or + instead of {n,m}."
            .formatted(MAX_DEPTH));
    require(
        !cost.foldsEndlessly(),
        "cannot ignore the case of U+1C80 to U+1C88. Remove (?i), or those characters and the ranges that contain them.");
    return new RegexLimit(cost);
  }

  /**
   * Checks that the text can be matched within the limit, and returns the worst-case step count.
   */
  public long stepsFor(String text) {
    long steps = ((long) cost.size()) * (text.length() + 1);
    require(
        steps <= MAX_STEPS_PER_MATCH,
        "is too large for the longest id; the limit is "
            + MAX_STEPS_PER_MATCH
            + " for the product of their lengths. Use a shorter one.");
    return steps;
  }

  /**
   * Checks the cost of matching all topic names. The group coordinator matches them in one task,
   * which delays the patterns of other groups.
   */
  public void checkTopics(Collection<String> names) {
    require(
        cost.branches() * names.stream().mapToLong(String::length).sum() <= MAX_STEPS_FOR_TOPICS,
        "has too many branches for %d topics; the limit is %d for the branches times the length of all names. Subscribe by name or simplify it."
            .formatted(names.size(), MAX_STEPS_FOR_TOPICS));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw Errors.INVALID_REGULAR_EXPRESSION.exception("The regular expression " + message);
    }
  }
}

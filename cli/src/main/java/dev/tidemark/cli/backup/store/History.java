package dev.tidemark.cli.backup.store;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which generations have expired. The policy is applied to all generations, and again to
 * the complete ones alone, so incomplete ones never push those out.
 */
final class History {
  /** A cluster that can no longer be cut must not pin an ever older generation. */
  private static final long LAST_CUT_MS = Duration.ofDays(30).toMillis();

  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final int DAYS_PER_WEEK = 7;

  /** Day 0 was a Thursday, and a week begins on Monday. */
  private static final int DAYS_SINCE_MONDAY = 3;

  /** What the decision needs to know of an intact generation. */
  record Summary(int number, long timeMs, boolean complete, boolean cut, long topics) {
    static Summary of(int number, Generation generation) {
      return new Summary(
          number,
          generation.timeMs(),
          generation.hasAllTopics(),
          generation.hasCut(),
          generation.topics().stream().filter(one -> !one.wasDeleted()).count());
    }
  }

  private History() {}

  /**
   * The generations of which all topics have since been deleted, for as long as their copies stay.
   * Only these can bring back a cluster that was wiped while its backups went on.
   */
  static Set<Integer> beforeTotalLoss(Generation newest, List<Summary> intact) {
    List<Integer> deletedCopies =
        newest.topics().stream()
            .filter(SavedTopic::wasDeleted)
            .map(SavedTopic::generation)
            .toList();
    return beforeTotalLoss(deletedCopies, newest.topics().size() - deletedCopies.size(), intact);
  }

  /** {@code deletedCopies} has the generation that last read each deleted topic. */
  static Set<Integer> beforeTotalLoss(
      List<Integer> deletedCopies, int liveTopics, List<Summary> intact) {
    Set<Integer> pinned = new HashSet<>();
    for (Summary one : intact) {
      long own = deletedCopies.stream().filter(number -> number == one.number).count();
      long later = deletedCopies.stream().filter(number -> number > one.number).count();
      // A later run may have read some of its topics before they went too. Short-lived topics
      // also add up, but leave most of the others alive.
      boolean isSpread = own + later >= one.topics && 2L * liveTopics < one.topics;
      if (own > 0 && (own == one.topics || isSpread)) {
        pinned.add(one.number);
      }
    }
    return pinned;
  }

  /**
   * Returns the numbers to delete, oldest first.
   *
   * @param numbers all generations, including damaged ones
   * @param intact newest first
   */
  static List<Integer> expired(HistoryPolicy policy, List<Integer> numbers, List<Summary> intact) {
    Integer keep = policy.keep();
    if (keep == null || intact.isEmpty()) {
      return List.of();
    }
    Summary newest = intact.get(0);
    List<Summary> complete = intact.stream().filter(Summary::complete).toList();
    Set<Integer> kept = new HashSet<>();
    for (List<Summary> series : List.of(intact, complete)) {
      series.stream().limit(keep).forEach(one -> kept.add(one.number));
      kept.addAll(onePerPeriod(series, policy.keepDaily(), day -> day));
      kept.addAll(
          onePerPeriod(
              series, policy.keepWeekly(), day -> (day + DAYS_SINCE_MONDAY) / DAYS_PER_WEEK));
    }
    complete.stream()
        .filter(Summary::cut)
        .findFirst()
        .filter(last -> newest.timeMs - last.timeMs <= LAST_CUT_MS)
        .ifPresent(last -> kept.add(last.number));
    if (!newest.complete) {
      // That run fails, so not even a policy that it has shortened deletes a complete generation.
      complete.forEach(one -> kept.add(one.number));
    }
    // A damaged one stays for --verify to report, until enough complete ones have followed.
    int damagedFrom = complete.size() < keep ? 0 : complete.get(keep - 1).number;
    Set<Integer> readable = new HashSet<>(intact.stream().map(Summary::number).toList());
    return numbers.stream()
        .filter(number -> readable.contains(number) ? !kept.contains(number) : number < damagedFrom)
        .sorted()
        .toList();
  }

  /** The best generation in each of the newest periods that have one. Days are those of UTC. */
  private static List<Integer> onePerPeriod(
      List<Summary> series, @Nullable Integer periods, LongUnaryOperator periodOfDay) {
    Comparator<Summary> merit = Comparator.comparing(Summary::complete).thenComparing(Summary::cut);
    Map<Long, Summary> best = new LinkedHashMap<>();
    for (Summary one : series) {
      best.merge(
          periodOfDay.applyAsLong(one.timeMs / DAY_MS),
          one,
          (newer, older) -> merit.compare(older, newer) > 0 ? older : newer);
    }
    return best.values().stream()
        .limit(periods == null ? 0 : periods)
        .map(Summary::number)
        .toList();
  }
}

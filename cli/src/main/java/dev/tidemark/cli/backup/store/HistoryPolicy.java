package dev.tidemark.cli.backup.store;

import java.time.Duration;
import java.util.Collection;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which generations and deleted topics stay. Each generation records it for the next run. A null
 * value was not given. In a recorded policy that means that it is unknown, and deletes nothing.
 *
 * @param keep how many of the newest generations stay
 * @param keepDaily for how many days one generation each stays
 * @param keepWeekly the same for weeks
 * @param keepDeletedMs how long the last copy of a deleted topic stays
 */
public record HistoryPolicy(
    @Nullable Integer keep,
    @Nullable Integer keepDaily,
    @Nullable Integer keepWeekly,
    @Nullable Long keepDeletedMs) {
  private static final int DEFAULT_KEEP = 7;
  private static final long DEFAULT_KEEP_DELETED_MS = Duration.ofDays(30).toMillis();
  private static final Duration FOR_GOOD = Duration.ofDays(36_500);

  static final HistoryPolicy DEFAULT =
      new HistoryPolicy(DEFAULT_KEEP, 0, 0, DEFAULT_KEEP_DELETED_MS);

  static final HistoryPolicy UNKNOWN = new HistoryPolicy(null, null, null, null);

  /**
   * The defaults that release 0.3.0, which recorded nothing, has evidently run with. A history that
   * it has never pruned, or that is longer than its default, may have any {@code --keep}.
   */
  static HistoryPolicy evidentIn(Generation newest, Collection<Integer> numbers) {
    boolean wasPrunedToDefault = numbers.size() <= DEFAULT_KEEP && !numbers.contains(1);
    boolean keptDeletedLonger =
        newest.topics().stream()
            .filter(SavedTopic::wasDeleted)
            .anyMatch(topic -> newest.startedMs() - topic.deletedMs() > DEFAULT_KEEP_DELETED_MS);
    return new HistoryPolicy(
        wasPrunedToDefault ? DEFAULT_KEEP : null,
        null,
        null,
        keptDeletedLonger ? null : DEFAULT_KEEP_DELETED_MS);
  }

  /** Takes the values that were not given from {@code remembered}. */
  HistoryPolicy or(HistoryPolicy remembered) {
    return new HistoryPolicy(
        keep != null ? keep : remembered.keep,
        keepDaily != null ? keepDaily : remembered.keepDaily,
        keepWeekly != null ? keepWeekly : remembered.keepWeekly,
        keepDeletedMs != null ? keepDeletedMs : remembered.keepDeletedMs);
  }

  Duration keepDeleted() {
    return keepDeletedMs == null ? FOR_GOOD : Duration.ofMillis(keepDeletedMs);
  }

  /** The options that would set it. Empty if nothing is known. */
  public String asOptions() {
    return Stream.of(
            keep == null ? "" : "--keep " + keep,
            keepDaily == null ? "" : "--keep-daily " + keepDaily,
            keepWeekly == null ? "" : "--keep-weekly " + keepWeekly,
            keepDeletedMs == null ? "" : "--keep-deleted " + asDuration(keepDeletedMs))
        .filter(option -> !option.isEmpty())
        .collect(Collectors.joining(" "));
  }

  private static String asDuration(long ms) {
    long days = Duration.ofMillis(ms).toDays();
    return Duration.ofDays(days).toMillis() == ms
        ? days + "d"
        : Duration.ofMillis(ms).toSeconds() + "s";
  }

  /** Whether it keeps daily or weekly generations. */
  boolean hasPeriods() {
    return Stream.of(keepDaily, keepWeekly).anyMatch(count -> count != null && count > 0);
  }
}

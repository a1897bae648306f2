package dev.tidemark.matrix;

import static java.util.function.Predicate.not;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Why a cell has failed.
 *
 * @param summary for the manual's table, so the same in each run
 */
record Problem(String summary, String detail) {
  private static final int EXAMPLES = 3;

  /** A problem with these records, if there are any. */
  static Optional<Problem> ifAny(String summary, Collection<?> records) {
    return records.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Problem(
                summary,
                "%d, such as %s"
                    .formatted(records.size(), records.stream().limit(EXAMPLES).toList())));
  }

  /** Checks that a consumer has read the expected records and no others, once and in order. */
  static Optional<Problem> inReading(List<Entry> read, List<Entry> expected) {
    List<Entry> extra = without(read, expected);
    return ifAny("misses records", without(expected, read))
        .or(() -> ifAny("repeats records", repeats(read)))
        .or(() ->
            ifAny("returns extra records", extra.stream().filter(not(Entry::isMarker)).toList()))
        .or(() -> ifAny("returns markers", extra))
        .or(() -> ifAny("reorders records", read.equals(expected) ? List.of() : read));
  }

  static <T> List<T> without(Collection<T> all, Collection<T> removed) {
    Set<T> set = new HashSet<>(removed);
    return all.stream().filter(one -> !set.contains(one)).toList();
  }

  /** Each occurrence after the first, in order. */
  static <T> List<T> repeats(List<T> all) {
    Set<T> seen = new HashSet<>();
    return all.stream().filter(one -> !seen.add(one)).toList();
  }
}

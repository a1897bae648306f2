package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import dev.tidemark.server.survey.ReplayVerdict;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The offsets that an operator has chosen from a lost tail, and the rules for replaying them. */
final class ReplaySelection {
  static final ReplaySelection ALL = new ReplaySelection(List.of());

  private static final Pattern RANGE = Pattern.compile("(\\d{1,18})(?:-(\\d{1,18}))?");

  private final List<Range> ranges;

  private record Range(long first, long last) {
    boolean contains(Stored record) {
      return first <= record.offset() && record.offset() <= last;
    }
  }

  /** {@code skipReason} is null for a record that is written. */
  record Choice(Stored record, @Nullable String skipReason) {}

  private ReplaySelection(List<Range> ranges) {
    this.ranges = ranges;
  }

  /** Parses a list such as {@code 4,7-9}. */
  static ReplaySelection parse(String text) throws CommandException {
    List<Range> ranges = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      Matcher range = RANGE.matcher(part.strip());
      long first = range.matches() ? Long.parseLong(range.group(1)) : -1;
      long last = first < 0 || range.group(2) == null ? first : Long.parseLong(range.group(2));
      if (first < 0 || last < first) {
        throw CommandException.usage(
            "--offsets has '" + part + "'; give offsets and ascending ranges, such as 4,7-9");
      }
      ranges.add(new Range(first, last));
    }
    return new ReplaySelection(ranges);
  }

  /**
   * Decides on each selected record, in offset order.
   *
   * @param resentAt the offset at which the log has a record again, or null
   */
  List<Choice> choose(
      List<Stored> records, Function<Stored, @Nullable Long> resentAt, boolean withTransactional)
      throws CommandException {
    for (Range range : ranges) {
      if (records.stream().noneMatch(range::contains)) {
        throw CommandException.failed(
            "the lost tail has no record at offset %s; see 'tidemark lost-tail show'"
                .formatted(range.first + (range.first == range.last ? "" : "-" + range.last)));
      }
    }
    return records.stream()
        .filter(one -> ranges.isEmpty() || ranges.stream().anyMatch(range -> range.contains(one)))
        .map(one -> new Choice(one, skipReason(one, resentAt.apply(one), withTransactional)))
        .toList();
  }

  private static @Nullable String skipReason(
      Stored record, @Nullable Long resentAt, boolean withTransactional) {
    return switch (ReplayVerdict.of(
        record.control(), resentAt != null, record.transactional(), withTransactional)) {
      case WRITE -> null;
      case SKIP_MARKER -> "a transaction marker";
      case SKIP_RESENT -> "resent at " + resentAt;
      case SKIP_TRANSACTIONAL -> "part of a transaction; see --include-transactional";
    };
  }
}

package dev.tidemark.repair.scrub;

import dev.tidemark.log.check.Damage;
import dev.tidemark.log.common.LogId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The damaged ranges that await repair. Owned by the data shard. */
final class KnownDamage {
  /** The limit on tracked ranges. Ranges beyond it are dropped, and found again by a later pass. */
  private static final int MAX_RANGES = 1_000;

  /** One partition must not crowd out the others. */
  private static final int MAX_RANGES_PER_REPLICA = 16;

  record Entry(LogId id, Damage damage, int attempts) {}

  private final List<Entry> entries = new ArrayList<>();

  List<Entry> all() {
    return List.copyOf(entries);
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /**
   * The number of failed repairs of a known range that overlaps this one, or -1 if there is none.
   */
  int attempts(LogId id, Damage damage) {
    return entries.stream()
        .filter(overlapping(id, damage.startOffset(), damage.endOffset()))
        .mapToInt(Entry::attempts)
        .max()
        .orElse(-1);
  }

  /** Adds a range, replacing those that it overlaps. Returns false if a limit is reached. */
  boolean put(LogId id, Damage damage, int attempts) {
    clear(id, damage.startOffset(), damage.endOffset());
    return entries.size() < MAX_RANGES
        && entries.stream().filter(one -> one.id().equals(id)).count() < MAX_RANGES_PER_REPLICA
        && entries.add(new Entry(id, damage, attempts));
  }

  void clear(LogId id, long startOffset, long endOffset) {
    entries.removeIf(overlapping(id, startOffset, endOffset));
  }

  void removeIf(Predicate<Entry> isObsolete) {
    entries.removeIf(isObsolete);
  }

  private static Predicate<Entry> overlapping(LogId id, long startOffset, long endOffset) {
    return one ->
        one.id().equals(id)
            && one.damage().startOffset() < endOffset
            && startOffset < one.damage().endOffset();
  }
}

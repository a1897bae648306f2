package dev.tidemark.protocol.request;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Bounds the work that one request's keys cause in Kafka's keyed collections, in both the request
 * and its response.
 *
 * <p>Those collections are hash tables with linear probing. To grow, a table removes its entries
 * one by one, and each removal reinserts the entries that follow in the same run of occupied slots.
 * A run thus costs the square of its length, or the cube if its keys collide: a request of a few
 * kilobytes could block a shard for minutes.
 */
final class KeyHashes {
  /** The limit on entries with the same hash in one array. */
  static final int MAX_EQUAL = 256;

  private static final int MIN_EQUAL_PAIRS = 2_048;

  /** Enough for {@link #MAX_EQUAL} equal keys. */
  private static final long BASE_STEPS = 10_000_000;

  /** Enough for the 10,000 consecutive partitions that one request may create. */
  private static final long STEPS_PER_KEY = 5_000;

  private static final long MAX_STEPS = 55_000_000;

  private static final long MAX_RESERVED_STEPS = 5_000_000;

  private static final int SMALLEST_TABLE = 5;

  /**
   * How many more pairs of equal hashes are allowed. Each entry adds to the allowance, so that
   * names whose hashes collide by chance are accepted.
   */
  private long equalPairsLeft;

  private long earnedSteps = BASE_STEPS;
  private long maxSteps;
  private long steps;

  private enum Sizing {
    SMALLEST,
    EXACT,
    RESERVED
  }

  private final Sizing sizing;

  /** The slices of a request share its allowance, or each could take as long as a whole request. */
  private KeyHashes(Sizing sizing, int slices) {
    this.sizing = sizing;
    this.equalPairsLeft = Math.max(MIN_EQUAL_PAIRS, MAX_EQUAL * MAX_EQUAL / slices);
  }

  /**
   * For the tables of a request. Kafka's reader sizes a table for its array, but the table still
   * grows when the last entry is added.
   */
  static KeyHashes ofRequest(int slices) {
    return new KeyHashes(Sizing.EXACT, slices);
  }

  /** For the tables of a response, which grow from the minimum size. */
  static KeyHashes ofResponse() {
    return new KeyHashes(Sizing.SMALLEST, 1);
  }

  /** For a handler that calls {@link KeyedCollections#reserve}, so that its table never grows. */
  static KeyHashes ofReservedResponse() {
    return new KeyHashes(Sizing.RESERVED, 1);
  }

  /**
   * Adds the keys of one array, in their order. Real topic ids are random and take a few steps
   * each, so an array of ids gets only {@link #BASE_STEPS}, whatever the other keys have earned.
   */
  void add(String array, List<?> keys, boolean areIds) {
    if (keys.size() < 2) {
      return;
    }
    int[] hashes = keys.stream().mapToInt(Object::hashCode).toArray();
    Map<Integer, Integer> counts = new HashMap<>();
    for (int hash : hashes) {
      int equal = counts.merge(hash, 1, Integer::sum);
      equalPairsLeft += 2 - equal;
      if (equal > MAX_EQUAL || equalPairsLeft < 0) {
        throw new RequestLimitException(
            "the request repeats entries of '%s' too often, the limit is %d, and lower in a large request; name each one once"
                .formatted(array, MAX_EQUAL));
      }
    }
    if (sizing == Sizing.RESERVED) {
      maxSteps = MAX_RESERVED_STEPS;
      var _ = fill(array, hashes, hashes.length, KeyedCollections.slotsFor(hashes.length));
      return;
    }
    earnedSteps = Math.min(MAX_STEPS, earnedSteps + STEPS_PER_KEY * hashes.length);
    maxSteps = areIds ? Math.min(earnedSteps, steps + BASE_STEPS) : earnedSteps;
    int first = sizing == Sizing.EXACT ? 2 * hashes.length + 1 : SMALLEST_TABLE;
    for (int slots = first; slots / 2 <= hashes.length; slots = 2 * slots + 1) {
      charge(array, hashes, slots);
    }
  }

  /** Simulates one resize of Kafka's table: fills half of the slots and empties them again. */
  private void charge(String array, int[] hashes, int slots) {
    Table table = fill(array, hashes, slots / 2, slots);
    for (int entry = 0; entry < slots / 2; entry++) {
      for (int slot = table.next(table.remove(entry));
          table.isTaken(slot);
          slot = table.next(slot)) {
        table.reinsert(slot);
        checkSteps(array);
      }
    }
  }

  private Table fill(String array, int[] hashes, int count, int slots) {
    Table table = new Table(hashes, count, slots);
    for (int entry = 0; entry < count; entry++) {
      table.insert(entry);
      checkSteps(array);
    }
    return table;
  }

  private void checkSteps(String array) {
    if (steps > maxSteps) {
      throw new RequestLimitException(
          "the keys of '%s' need more than %d steps in a hash table; send several requests"
              .formatted(array, maxSteps));
    }
  }

  private final class Table {
    private final int[] homes;
    private final int[] slotOf;
    private final int[] entries; // the entry's index plus one, so that 0 is an empty slot

    Table(int[] hashes, int count, int slots) {
      homes = new int[count];
      Arrays.setAll(homes, entry -> (hashes[entry] & Integer.MAX_VALUE) % slots);
      slotOf = new int[count];
      entries = new int[slots];
    }

    void insert(int entry) {
      int slot = homes[entry];
      for (steps++; isTaken(slot); steps++) {
        slot = next(slot);
      }
      entries[slot] = entry + 1;
      slotOf[entry] = slot;
    }

    /** Returns the entry's former slot. */
    int remove(int entry) {
      entries[slotOf[entry]] = 0;
      return slotOf[entry];
    }

    void reinsert(int slot) {
      int entry = entries[slot] - 1;
      if (homes[entry] == slot) {
        steps++;
      } else {
        entries[slot] = 0;
        insert(entry);
      }
    }

    boolean isTaken(int slot) {
      return entries[slot] != 0;
    }

    int next(int slot) {
      return slot + 1 == entries.length ? 0 : slot + 1;
    }
  }
}

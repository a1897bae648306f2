package dev.tidemark.protocol;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Limits the distinct keys in one request that have the same {@code hashCode}. Java's hash maps
 * compare each such key with all the others unless they are {@code Comparable}, which Kafka's
 * {@code TopicPartition} is not. Sliced requests need no such limit, because each slice is small.
 */
final class CollidingKeys {
  /** The most colliding pairs that one slice can have. */
  private static final long BASE_PAIRS = 500_000;

  /**
   * The allowance per key. Numbered topic names with a hundred partitions each cause about 16
   * collisions per key.
   */
  private static final long PAIRS_PER_KEY = 20;

  private record Key(String name, int partition) {}

  private final Set<Key> seen =
      new TreeSet<>(Comparator.comparingInt(Key::partition).thenComparing(Key::name));
  private final Map<Integer, Integer> counts = new HashMap<>();
  private long pairsLeft = BASE_PAIRS;

  /**
   * Adds the key of an array entry, which is its first field. Throws {@link RequestLimitException}
   * if too many keys collide.
   *
   * @param outer the first field of the enclosing entry, such as a partition's topic
   */
  void add(@Nullable Object outer, Object key) {
    if (outer != null && key instanceof Integer partition) {
      add(new Key(outer.toString(), partition), 31 * (31 + partition) + outer.hashCode());
    } else {
      add(new Key(key.toString(), Integer.MIN_VALUE), key.hashCode());
    }
  }

  private void add(Key key, int hash) {
    if (seen.add(key)) {
      pairsLeft += PAIRS_PER_KEY + 1 - counts.merge(hash, 1, Integer::sum);
      if (pairsLeft < 0) {
        throw new RequestLimitException(
            "more than %d pairs of the request's keys, and %d for each key, have the same hash; send several requests"
                .formatted(BASE_PAIRS, PAIRS_PER_KEY));
      }
    }
  }
}

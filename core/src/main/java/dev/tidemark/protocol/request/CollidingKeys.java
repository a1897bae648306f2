package dev.tidemark.protocol.request;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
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

  /** Replaces names in {@link #seen}, so that a long name is not compared again per partition. */
  private final Map<String, Integer> nameIds = new HashMap<>();

  /** A name's id in the high half, and a partition in the low half. */
  private final Set<Long> seen = new TreeSet<>();

  private final Map<Integer, Integer> counts = new HashMap<>();
  private long pairsLeft = BASE_PAIRS;

  /**
   * Returns the consumer for the keys of one array; a key is the first field of an entry. The
   * consumer throws {@link RequestLimitException} if too many keys collide.
   *
   * @param outer the first field of the enclosing entry, such as a partition's topic
   */
  Consumer<Object> forArray(@Nullable Object outer) {
    int outerId = outer == null ? -1 : idOf(outer);
    return key -> {
      if (outer != null && key instanceof Integer partition) {
        add(outerId, partition, 31 * (31 + partition) + outer.hashCode());
      } else {
        add(idOf(key), Integer.MIN_VALUE, key.hashCode());
      }
    };
  }

  private int idOf(Object name) {
    return nameIds.computeIfAbsent(name.toString(), absent -> nameIds.size());
  }

  private void add(int nameId, int partition, int hash) {
    if (seen.add(((long) nameId << Integer.SIZE) | Integer.toUnsignedLong(partition))) {
      pairsLeft += PAIRS_PER_KEY + 1 - counts.merge(hash, 1, Integer::sum);
      if (pairsLeft < 0) {
        throw new RequestLimitException(
            "more than %d pairs of the request's keys, and %d for each key, have the same hash; send several requests"
                .formatted(BASE_PAIRS, PAIRS_PER_KEY));
      }
    }
  }
}

package dev.tidemark.protocol.request;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

/**
 * Avoids growing Kafka's keyed collections and removing from them, which can be very slow (see
 * {@link KeyHashes}).
 */
public final class KeyedCollections {
  /**
   * Keeps the table sparse, since numbered names form long runs of occupied slots in a table that
   * is half full.
   */
  private static final int CAPACITY_PER_ENTRY = 4;

  private KeyedCollections() {}

  /** Resizes the collection for {@code total} entries, including its current ones. */
  public static <E extends ImplicitLinkedHashCollection.Element> void reserve(
      ImplicitLinkedHashCollection<E> collection, int total) {
    refill(collection, List.copyOf(collection), total);
  }

  /**
   * Fills a response's collection in linear time, whatever ids a client has chosen. The entries are
   * hashed by their position, so the collection can be iterated and encoded, but not searched.
   */
  public static <E extends ImplicitLinkedHashCollection.Element> void fillUnindexed(
      ImplicitLinkedHashCollection<E> collection, Map<Uuid, E> entries, BiConsumer<E, Uuid> setId) {
    collection.clear(entries.size() + 1);
    entries.forEach((id, entry) -> {
      setId.accept(entry, new Uuid(0, collection.size()));
      collection.mustAdd(entry);
      setId.accept(entry, id);
    });
  }

  /**
   * Like {@link Collection#removeIf}. A keyed collection is rebuilt instead, because each removal
   * from it reinserts the entries that follow.
   */
  public static <T> void removeIf(Collection<T> items, Predicate<T> filter) {
    if (!(items instanceof ImplicitLinkedHashCollection<?> keyed)) {
      items.removeIf(filter);
      return;
    }
    List<T> kept = items.stream().filter(filter.negate()).toList();
    if (kept.size() < items.size()) {
      refill(keyed, kept, kept.size());
    }
  }

  @SuppressWarnings("unchecked") // the entries come from this collection
  private static <E extends ImplicitLinkedHashCollection.Element> void refill(
      ImplicitLinkedHashCollection<E> collection, List<?> entries, int total) {
    collection.clear(CAPACITY_PER_ENTRY * (total + 1));
    for (E entry : (List<E>) entries) {
      entry.setPrev(ImplicitLinkedHashCollection.INVALID_INDEX);
      entry.setNext(ImplicitLinkedHashCollection.INVALID_INDEX);
      collection.mustAdd(entry);
    }
  }

  /** The slots of a table after {@link #reserve}. */
  static int slotsFor(int total) {
    return 2 * CAPACITY_PER_ENTRY * (total + 1) + 1;
  }
}

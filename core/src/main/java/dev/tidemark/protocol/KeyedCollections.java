package dev.tidemark.protocol;

import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

/** Avoids the growth of Kafka's keyed collections, whose cost {@link KeyHashes} describes. */
public final class KeyedCollections {
  /** Numbered names form long runs in a table that is half full. */
  private static final int ROOM_PER_ENTRY = 4;

  private KeyedCollections() {}

  /** Makes room for {@code total} entries, including those that it has. */
  public static <E extends ImplicitLinkedHashCollection.Element> void reserve(
      ImplicitLinkedHashCollection<E> collection, int total) {
    refill(collection, List.copyOf(collection), total);
  }

  /** As {@code removeIf} with the opposite test, which reseats a whole run for each removal. */
  public static <E extends ImplicitLinkedHashCollection.Element> void retain(
      ImplicitLinkedHashCollection<E> collection, Predicate<E> stays) {
    List<E> kept = collection.stream().filter(stays).toList();
    if (kept.size() < collection.size()) {
      refill(collection, kept, kept.size());
    }
  }

  private static <E extends ImplicitLinkedHashCollection.Element> void refill(
      ImplicitLinkedHashCollection<E> collection, List<E> entries, int total) {
    collection.clear(ROOM_PER_ENTRY * (total + 1));
    for (E entry : entries) {
      entry.setPrev(ImplicitLinkedHashCollection.INVALID_INDEX);
      entry.setNext(ImplicitLinkedHashCollection.INVALID_INDEX);
      collection.mustAdd(entry);
    }
  }

  /** The slots of a table after {@link #reserve}. */
  static int slotsFor(int total) {
    return 2 * ROOM_PER_ENTRY * (total + 1) + 1;
  }
}

package dev.tidemark.protocol;

import java.util.List;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;

/**
 * Presizes Kafka's keyed collections, because growing them can be very slow (see {@link
 * KeyHashes}).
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
    List<E> entries = List.copyOf(collection);
    collection.clear(CAPACITY_PER_ENTRY * (total + 1));
    for (E entry : entries) {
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

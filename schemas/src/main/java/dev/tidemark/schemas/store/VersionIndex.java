package dev.tidemark.schemas.store;

import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * Versions by some key, and then by subject and number. Immutable; changed copies share most of it.
 */
final class VersionIndex<K extends Comparable<K>> {
  private final TreePMap<Slot<K>, StoredVersion> slots;

  /** The empty subject and the lowest version come before all others of a key. */
  private record Slot<K extends Comparable<K>>(K key, String subject, int version)
      implements Comparable<Slot<K>> {
    @Override
    public int compareTo(Slot<K> other) {
      int order = key.compareTo(other.key);
      order = order != 0 ? order : subject.compareTo(other.subject);
      return order != 0 ? order : Integer.compare(version, other.version);
    }
  }

  VersionIndex() {
    this(TreePMap.<Slot<K>, StoredVersion>empty());
  }

  private VersionIndex(TreePMap<Slot<K>, StoredVersion> slots) {
    this.slots = slots;
  }

  VersionIndex<K> plus(K key, StoredVersion version) {
    return new VersionIndex<>(
        slots.plus(new Slot<>(key, version.subject(), version.version()), version));
  }

  VersionIndex<K> minus(K key, StoredVersion version) {
    return new VersionIndex<>(slots.minus(new Slot<>(key, version.subject(), version.version())));
  }

  @Nullable StoredVersion get(K key, String subject, int version) {
    return slots.get(new Slot<>(key, subject, version));
  }

  Stream<StoredVersion> with(K key) {
    return Stream.iterate(
            slots.ceilingEntry(new Slot<>(key, "", Integer.MIN_VALUE)),
            entry -> entry != null && entry.getKey().key.equals(key),
            entry -> slots.higherEntry(entry.getKey()))
        .map(Map.Entry::getValue);
  }

  Stream<StoredVersion> all() {
    return slots.values().stream();
  }
}

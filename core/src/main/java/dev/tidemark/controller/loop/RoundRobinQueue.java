package dev.tidemark.controller.loop;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue whose owners take turns. Each owner's elements keep their order. Not thread-safe.
 */
public final class RoundRobinQueue<K, E> {
  private final Map<K, ArrayDeque<E>> byOwner = new LinkedHashMap<>();
  private final int capacity;
  private int size;

  public RoundRobinQueue(int capacity) {
    this.capacity = capacity;
  }

  /**
   * Adds an element. Beyond the capacity, removes and returns the newest element of the owner that
   * has the most, which may be the added one.
   */
  public @Nullable E add(K owner, E element) {
    ArrayDeque<E> longest = byOwner.computeIfAbsent(owner, any -> new ArrayDeque<>());
    longest.add(element);
    if (size < capacity) {
      size++;
      return null;
    }
    for (ArrayDeque<E> other : byOwner.values()) {
      longest = other.size() > longest.size() ? other : longest;
    }
    E evicted = longest.removeLast();
    if (longest.isEmpty()) {
      byOwner.remove(owner);
    }
    return evicted;
  }

  /** Removes the oldest element of the next matching owner; null if there is none. */
  public @Nullable E poll(Predicate<K> owners) {
    K owner = byOwner.keySet().stream().filter(owners).findFirst().orElse(null);
    if (owner == null) {
      return null;
    }
    ArrayDeque<E> elements = requireNonNull(byOwner.remove(owner));
    E first = elements.remove();
    size--;
    if (!elements.isEmpty()) {
      byOwner.put(owner, elements);
    }
    return first;
  }

  public boolean isEmpty() {
    return size == 0;
  }
}

package dev.tidemark.peer;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the items for one broker are sent next (decision 0048). A response waits for the
 * ISR of each item's partition, so the items are sorted into one lane per ISR, and a follower that
 * stalls holds up only its own lanes. Within a lane, each owner has one batch in flight. Lanes and
 * owners take turns.
 */
final class Lanes<T> {
  static final int MAX_IN_FLIGHT = 32;
  static final int MAX_IN_FLIGHT_PER_LANE = 8;
  private static final int MAX_BATCH = 1_000;

  /** The items of one request. */
  record Batch<T>(List<Integer> isr, Object owner, List<T> items) {}

  /** The lane of a key's unfinished items, which keep their order when the ISR changes. */
  private record Pin(List<Integer> isr, int count) {}

  private static final class Lane<T> {
    private final Map<Object, ArrayDeque<T>> waiting = new LinkedHashMap<>();
    private final Set<Object> busyOwners = new HashSet<>();
  }

  private final BrokerQueues.Batching<T> rules;
  private final Map<List<Integer>, Lane<T>> lanes = new LinkedHashMap<>();
  private final Map<Object, Pin> pins = new HashMap<>();
  private int inFlight;

  Lanes(BrokerQueues.Batching<T> rules) {
    this.rules = rules;
  }

  void add(List<Integer> isr, T item) {
    Pin pin =
        pins.merge(rules.key(item), new Pin(isr, 1), (old, one) -> new Pin(old.isr, old.count + 1));
    lanes
        .computeIfAbsent(pin.isr, key -> new Lane<>())
        .waiting
        .computeIfAbsent(rules.owner(item), key -> new ArrayDeque<>())
        .add(item);
  }

  /** Takes the next batch, which is in flight until {@link #finish}; null if none may start. */
  @Nullable Batch<T> poll() {
    for (var entry : lanes.entrySet()) {
      Object owner = nextOwner(entry.getValue());
      if (owner != null) {
        return start(entry.getKey(), owner);
      }
    }
    return null;
  }

  private @Nullable Object nextOwner(Lane<T> lane) {
    // Half of the requests are reserved for lanes that have none.
    int limit = lane.busyOwners.isEmpty() ? MAX_IN_FLIGHT : MAX_IN_FLIGHT / 2;
    if (inFlight < limit && lane.busyOwners.size() < MAX_IN_FLIGHT_PER_LANE) {
      for (Object owner : lane.waiting.keySet()) {
        if (!lane.busyOwners.contains(owner)) {
          return owner;
        }
      }
    }
    return null;
  }

  private Batch<T> start(List<Integer> isr, Object owner) {
    Lane<T> lane = requireNonNull(lanes.remove(isr));
    lanes.put(isr, lane);
    ArrayDeque<T> queued = requireNonNull(lane.waiting.remove(owner));
    List<T> batch = new ArrayList<>();
    Set<Object> keys = new HashSet<>();
    for (Iterator<T> items = queued.iterator(); items.hasNext() && batch.size() < MAX_BATCH; ) {
      T item = items.next();
      if (keys.add(rules.key(item))
          && (batch.isEmpty() || rules.canShareRequest(batch.get(0), item))) {
        batch.add(item);
        items.remove();
      }
    }
    if (!queued.isEmpty()) {
      lane.waiting.put(owner, queued);
    }
    lane.busyOwners.add(owner);
    inFlight++;
    return new Batch<>(isr, owner, batch);
  }

  /** Removes and returns the items that wait in the lane of a batch in flight. */
  List<T> drainBehind(Batch<T> batch) {
    Lane<T> lane = requireNonNull(lanes.get(batch.isr));
    List<T> items = lane.waiting.values().stream().flatMap(ArrayDeque::stream).toList();
    lane.waiting.clear();
    items.forEach(this::unpin);
    return items;
  }

  void finish(Batch<T> batch) {
    Lane<T> lane = requireNonNull(lanes.get(batch.isr));
    lane.busyOwners.remove(batch.owner);
    inFlight--;
    batch.items.forEach(this::unpin);
    if (lane.busyOwners.isEmpty() && lane.waiting.isEmpty()) {
      lanes.remove(batch.isr);
    }
  }

  private void unpin(T item) {
    pins.computeIfPresent(
        rules.key(item), (key, pin) -> pin.count == 1 ? null : new Pin(pin.isr, pin.count - 1));
  }
}

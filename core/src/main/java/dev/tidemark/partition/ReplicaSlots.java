package dev.tidemark.partition;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.logdir.AssignedLog;
import dev.tidemark.logdir.LogDirectory;
import dev.tidemark.replica.HostedReplica;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One shard's {@link ReplicaSlot}s, indexed by name and by the work that they wait for. Only
 * transitions change the indexes, and the replicas that {@link Partitions} offers to requests.
 *
 * <p>Free and serving slots are not stored, so a healthy partition costs no heap here. Whether
 * {@link Partitions} has a replica tells the two apart. Owned by the data shard.
 */
public final class ReplicaSlots {
  private final Partitions partitions;
  private final Map<String, ReplicaSlot> byName = new TreeMap<>();

  /** Other shards read this one. */
  private final Map<String, ReplicaSlot> offline = new ConcurrentSkipListMap<>();

  private final Map<LogDirectory, Map<String, ReplicaSlot>> failed = new LinkedHashMap<>();
  private final Set<ReplicaSlot> damaged = new LinkedHashSet<>();
  private final Set<ReplicaSlot> closing = new LinkedHashSet<>();
  private final Set<ReplicaSlot> awaited = new LinkedHashSet<>();

  ReplicaSlots(Partitions partitions) {
    this.partitions = partitions;
  }

  /** The slot of the directory name that {@code id} needs. Another topic id may be using it. */
  public ReplicaSlot of(LogId id) {
    ReplicaSlot stored = byName.isEmpty() ? null : byName.get(id.dirName());
    if (stored != null) {
      return stored;
    }
    HostedReplica serving = partitions.created(id.topic(), id.partition());
    return new ReplicaSlot(this, serving == null ? id : serving.log().id(), serving);
  }

  /** The slot if it is offline, or null. Callable from any shard. */
  @Nullable ReplicaSlot offline(String topic, int partition) {
    return offline.isEmpty() ? null : offline.get(topic + "-" + partition);
  }

  /** A view of the offline slots, ordered by name. */
  public Collection<ReplicaSlot> offline() {
    return Collections.unmodifiableCollection(offline.values());
  }

  /** A view of the slots to reopen from a log directory, ordered by name. */
  public Collection<ReplicaSlot> failedIn(LogDirectory logDir) {
    return Collections.unmodifiableCollection(failedByName(logDir).values());
  }

  private Map<String, ReplicaSlot> failedByName(LogDirectory logDir) {
    return failed.computeIfAbsent(logDir, any -> new TreeMap<>());
  }

  /** Up to {@code limit} damaged slots. Repeated calls give each its turn. */
  public List<ReplicaSlot> nextDamaged(int limit) {
    List<ReplicaSlot> next = damaged.stream().limit(limit).toList();
    next.forEach(damaged::remove);
    damaged.addAll(next);
    return next;
  }

  /** The slot that has been closing for longest, or null. */
  public @Nullable ReplicaSlot firstClosing() {
    return closing.isEmpty() ? null : closing.iterator().next();
  }

  /** The new logs that wait for their names. */
  public Stream<AssignedLog> successors() {
    return awaited.stream().map(slot -> requireNonNull(slot.successor()));
  }

  void onAwaited(ReplicaSlot slot) {
    awaited.add(slot);
  }

  void beforeTransition(ReplicaSlot slot) {
    String name = slot.id().dirName();
    ReplicaSlot current = byName.getOrDefault(name, slot);
    if (!current.equals(slot)) {
      throw new IllegalStateException(
          "The slot of %s is outdated: its name is now %s".formatted(name, current.state()));
    }
    if (slot.state().isFailed()) {
      failedByName(slot.failure().logDir()).remove(name);
    }
  }

  void afterTransition(ReplicaSlot slot, SlotState previous) {
    SlotState state = slot.state();
    String name = slot.id().dirName();
    boolean isStored = state != SlotState.FREE && state != SlotState.SERVING;
    byName.compute(name, (key, old) -> isStored ? slot : null);
    offline.compute(name, (key, old) -> state.isOffline() ? slot : null);
    if (state.isFailed()) {
      failedByName(slot.failure().logDir()).put(name, slot);
    }
    index(damaged, slot, state.isDamaged());
    index(closing, slot, state == SlotState.CLOSING);
    index(awaited, slot, isStored && slot.successor() != null);

    if (state == SlotState.SERVING) {
      partitions.add(slot.replica());
    } else if (state.isOffline() || state == SlotState.CLOSING) {
      partitions.remove(slot.id());
    }
    if (state.isOffline() || previous.isOffline()) {
      partitions.markChanged(slot.id());
    }
  }

  private static void index(Set<ReplicaSlot> index, ReplicaSlot slot, boolean belongs) {
    if (belongs) {
      index.add(slot);
    } else {
      index.remove(slot);
    }
  }
}

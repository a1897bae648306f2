package dev.tidemark.plan;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes replicas off leaving brokers, and sets replication factors. A partition changes completely
 * or not at all, since a move that keeps a dead replica never ends.
 */
final class RequiredMoves {
  private final Draft draft;
  private final DraftPartition partition;
  private final List<DraftBroker> chosen = new ArrayList<>();

  private RequiredMoves(Draft draft, DraftPartition partition) {
    this.draft = draft;
    this.partition = partition;
  }

  static List<Plan.Obstacle> plan(Draft draft, Map<String, Integer> factors) {
    ToIntFunction<DraftPartition> factor =
        one -> factors.getOrDefault(one.model.id().topic(), one.replicas.size());
    // The largest go first: they are the hardest to fit, and the small ones even out the rest.
    List<DraftPartition> pending =
        draft.movable.stream()
            .filter(one ->
                factor.applyAsInt(one) != one.replicas.size()
                    || one.replicas.stream().anyMatch(broker -> broker.isLeaving))
            .sorted(Comparator.comparingLong(one -> -one.weight()))
            .toList();
    Map<Plan.Cause, List<String>> blocked = new TreeMap<>();
    for (DraftPartition one : pending) {
      Plan.Cause cause = new RequiredMoves(draft, one).assign(factor.applyAsInt(one));
      if (cause != null) {
        blocked.computeIfAbsent(cause, key -> new ArrayList<>()).add(one.model.id().toString());
      }
    }
    return blocked.entrySet().stream()
        .map(one -> new Plan.Obstacle(one.getKey(), one.getValue().stream().sorted().toList()))
        .toList();
  }

  /** Returns why the partition stays as it is, or null. */
  private Plan.@Nullable Cause assign(int factor) {
    partition.replicas.stream().filter(broker -> !broker.isLeaving).forEach(chosen::add);
    boolean isLeaving = chosen.size() < partition.replicas.size();
    if (chosen.size() > factor) {
      shrinkTo(factor);
      if (!chosen.stream().allMatch(this::isInSync)) {
        return Plan.Cause.NOT_IN_SYNC;
      }
    }
    if (chosen.size() + candidates().count() < factor) {
      return Plan.Cause.TOO_FEW_BROKERS;
    }
    if (!growTo(factor)) {
      return Plan.Cause.NO_SPACE;
    }
    if (!draft.limits.allowsFewerRacks()
        && DraftPartition.racks(chosen)
            < Math.min(factor, DraftPartition.racks(partition.replicas))) {
      return candidates().anyMatch(one -> addsRack(one) && !fits(one))
          ? Plan.Cause.NO_SPACE
          : Plan.Cause.FEWER_RACKS;
    }
    draft.assign(
        partition,
        inOldOrder(),
        isLeaving ? Plan.Reason.LEAVING_BROKER : Plan.Reason.REPLICATION_FACTOR);
    return null;
  }

  private void shrinkTo(int factor) {
    Comparator<DraftBroker> leastNeeded =
        Comparator.comparing(this::isInSync)
            .thenComparing(this::addsRack)
            .thenComparing(broker -> broker.takesReplicas)
            .thenComparing(draft.lightestFor(partition).reversed())
            .thenComparing(broker -> broker.id == partition.model.leader());
    while (chosen.size() > factor) {
      chosen.remove(Collections.min(chosen, leastNeeded));
    }
  }

  private boolean growTo(int factor) {
    Comparator<DraftBroker> best =
        Comparator.comparing((DraftBroker broker) -> !addsRack(broker))
            .thenComparing(broker -> !partition.model.isOriginal(broker.id))
            .thenComparing(draft.lightestFor(partition));
    while (chosen.size() < factor) {
      Optional<DraftBroker> next = candidates().filter(this::fits).min(best);
      if (next.isEmpty()) {
        return false;
      }
      chosen.add(next.get());
    }
    return true;
  }

  private Stream<DraftBroker> candidates() {
    return draft.destinations.stream().filter(broker -> !chosen.contains(broker));
  }

  private boolean fits(DraftBroker broker) {
    return draft.fits(partition, broker, draft.limits.maxDiskPercent());
  }

  private boolean addsRack(DraftBroker broker) {
    return DraftPartition.addsRack(chosen, broker, broker);
  }

  private boolean isInSync(DraftBroker broker) {
    return partition.model.isr().contains(broker.id);
  }

  /** A new replica takes a removed one's place, and so may become the preferred leader. */
  private List<DraftBroker> inOldOrder() {
    ArrayDeque<DraftBroker> added = new ArrayDeque<>(chosen);
    added.removeAll(partition.replicas);
    List<DraftBroker> ordered = new ArrayList<>();
    for (DraftBroker old : partition.replicas) {
      if (chosen.contains(old)) {
        ordered.add(old);
      } else if (!added.isEmpty()) {
        ordered.add(added.remove());
      }
    }
    ordered.addAll(added);
    return ordered;
  }
}

package dev.tidemark.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Moves one of two replicas that share a rack to a rack that the partition lacks. */
final class RackSpread {
  private RackSpread() {}

  static void plan(Draft draft, int maxDiskPercent) {
    List<DraftBroker> onePerRack = new ArrayList<>();
    for (DraftBroker broker : draft.destinations) {
      if (DraftPartition.addsRack(onePerRack, null, broker)) {
        onePerRack.add(broker);
      }
    }
    for (DraftPartition partition : draft.movable) {
      if (onePerRack.stream()
          .anyMatch(one -> DraftPartition.addsRack(partition.replicas, null, one))) {
        addRack(draft, partition, maxDiskPercent);
      }
    }
  }

  private static void addRack(Draft draft, DraftPartition partition, int maxDiskPercent) {
    Comparator<DraftBroker> lightest = draft.lightestFor(partition);
    partition.replicas.stream()
        .filter(from ->
            !DraftPartition.addsRack(partition.replicas, from, from)
                && draft.isFree(partition, from))
        .max(lightest)
        .ifPresent(from ->
            draft.destinations.stream()
                .filter(to ->
                    partition.rackChange(from, to) > 0
                        && draft.canMove(partition, from, to, maxDiskPercent))
                .min(lightest)
                .ifPresent(to -> draft.move(partition, from, to, Plan.Reason.RACKS)));
  }
}

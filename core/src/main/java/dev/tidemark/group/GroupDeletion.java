package dev.tidemark.group;

import dev.tidemark.env.Shard;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.ShardGroupCoordinator;

/**
 * Deletes the groups of one request in steps. Each step runs in a separate event once the previous
 * one is committed, and deletes as many whole groups as its limit on tombstones allows. Only a
 * group that exceeds the limit by itself has its offsets deleted over several steps.
 */
final class GroupDeletion {
  private static final int OFFSETS_PER_STEP = 2_000;

  private final ShardGroupCoordinator coordinator;
  private final GroupHeapUsage usage;
  private final Shard shard;
  private final ArrayDeque<String> remaining;
  private final DeletableGroupResultCollection results;

  GroupDeletion(
      ShardGroupCoordinator coordinator, GroupHeapUsage usage, Shard shard, List<String> groupIds) {
    this.coordinator = coordinator;
    this.usage = usage;
    this.shard = shard;
    this.remaining = new ArrayDeque<>(groupIds);
    this.results = new DeletableGroupResultCollection(groupIds.size());
  }

  CompletableFuture<DeletableGroupResultCollection> start() {
    return deleteRemaining().thenApply(_ -> results);
  }

  private CompletableFuture<Void> deleteRemaining() {
    if (remaining.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<String> step = new ArrayList<>(List.of(remaining.remove()));
    int offsets = usage.offsetCount(step.get(0));
    int stepsBefore = (offsets - 1) / OFFSETS_PER_STEP;
    while (!remaining.isEmpty()) {
      offsets += usage.offsetCount(remaining.getFirst());
      if (offsets > OFFSETS_PER_STEP) {
        break;
      }
      step.add(remaining.remove());
    }
    return delete(step, stepsBefore).thenComposeAsync(_ -> deleteRemaining(), shard::execute);
  }

  /**
   * Deletes the groups, after {@code stepsBefore} steps that each delete some offsets of one large
   * group. The number of steps is fixed in advance, so that concurrent commits cannot prolong the
   * deletion.
   */
  private CompletableFuture<Void> delete(List<String> groupIds, int stepsBefore) {
    if (stepsBefore == 0) {
      return coordinator.deleteGroups(groupIds).thenAccept(some -> some.forEach(results::add));
    }
    String large = groupIds.get(0);
    return coordinator
        .deleteSomeOffsets(large, OFFSETS_PER_STEP)
        .thenComposeAsync(
            error -> {
              if (error == Errors.NONE) {
                return delete(groupIds, stepsBefore - 1);
              }
              results.add(new DeletableGroupResult().setGroupId(large).setErrorCode(error.code()));
              return CompletableFuture.completedFuture(null);
            },
            shard::execute);
  }
}

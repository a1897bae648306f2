package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.util.List;
import java.util.function.Predicate;

/** Inspects and manipulates a consumer group through its coordinator. */
public final class ConsumerGroup {
  private final TidemarkCluster cluster;
  private final ClusterView view;
  private final String groupId;

  ConsumerGroup(TidemarkCluster cluster, ClusterView view, String groupId) {
    this.cluster = cluster;
    this.view = view;
    this.groupId = groupId;
  }

  /** Returns the current state; {@code Dead} and without members if the group does not exist. */
  public GroupState state() {
    return cluster.call(() -> {
      EngineNode coordinator = view.coordinator(groupId);
      GroupState state = coordinator == null ? null : coordinator.group(groupId);
      return state == null ? new GroupState(groupId, "Dead", List.of()) : state;
    });
  }

  /**
   * Waits until the group's state meets the condition.
   *
   * @throws AssertionError on timeout, with the last state
   */
  public GroupState await(Predicate<GroupState> condition) {
    return cluster.waitFor(this::state, condition, "group " + groupId);
  }

  /** Waits until a running broker coordinates the group; returns its id. */
  public int coordinator() {
    return cluster.waitFor(
        () -> cluster.call(() -> view.findCoordinator(groupId)),
        id -> id != PartitionState.NOBODY,
        "the coordinator of group " + groupId);
  }

  /**
   * Returns the group's committed offset, or -1 if it has none. Offsets sent in an unfinished
   * transaction are ignored.
   */
  public long committedOffset(String topic, int partition) {
    PartitionState _ = cluster.state(topic, partition); // rejects an unknown partition
    cluster.transactions().awaitMarkers();
    int coordinator = coordinator();
    return cluster.call(() -> cluster.node(coordinator).committedOffset(groupId, topic, partition));
  }

  /**
   * Removes a member as if its session had expired. Its partitions are reassigned, and its next
   * request fails.
   *
   * @param member the member id or {@code client.id}
   */
  public void expire(String member) {
    GroupState current = state();
    GroupState.Member found =
        current.members().stream()
            .filter(one -> one.memberId().equals(member) || one.clientId().equals(member))
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "%s is not a member of group %s; its members are %s"
                        .formatted(member, groupId, current.members())));
    cluster.run(() -> {
      EngineNode coordinator = view.coordinator(groupId);
      if (coordinator != null) {
        coordinator.removeMember(groupId, found.memberId());
      }
    });
  }

  /**
   * Triggers a rebalance without changing the members, by adding and immediately removing a member.
   * With the classic protocol, the members rejoin after their next heartbeat. With {@code
   * group.protocol=consumer} (KIP-848), the group epoch is bumped, but members are notified only if
   * their partitions change, which they usually do not.
   *
   * <p>Waits for the group to be stable first, but not for the rebalance to finish.
   *
   * @throws IllegalStateException if the group has no members
   */
  public void rebalance() {
    if (await(current -> current.members().isEmpty() || current.state().equals("Stable"))
        .members()
        .isEmpty()) {
      throw new IllegalStateException(
          "group %s has no members to rebalance; let a consumer subscribe and poll first"
              .formatted(groupId));
    }
    cluster.run(() -> {
      EngineNode coordinator = view.coordinator(groupId);
      if (coordinator == null) {
        throw new IllegalStateException(
            "group %s has just lost its coordinator; await its state first".formatted(groupId));
      }
      coordinator.rebalance(groupId);
    });
  }
}

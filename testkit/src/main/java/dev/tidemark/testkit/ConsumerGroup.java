package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.util.List;
import java.util.function.Predicate;

/** A consumer group, as its coordinator has it. */
public final class ConsumerGroup {
  private final TidemarkCluster cluster;
  private final ClusterView view;
  private final String groupId;

  ConsumerGroup(TidemarkCluster cluster, ClusterView view, String groupId) {
    this.cluster = cluster;
    this.view = view;
    this.groupId = groupId;
  }

  /** The group now; {@code Dead} and without members when there is none. */
  public GroupState state() {
    return cluster.call(
        () -> {
          EngineNode coordinator = view.coordinator(groupId);
          GroupState state = coordinator == null ? null : coordinator.group(groupId);
          return state == null ? new GroupState(groupId, "Dead", List.of()) : state;
        });
  }

  /**
   * Waits for the group to be as the condition wants it.
   *
   * @throws AssertionError when it is not in time; it tells the last state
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

  /** The group's committed offset, or -1. Offsets of an unfinished transaction do not count. */
  public long committedOffset(String topic, int partition) {
    PartitionState unused = cluster.state(topic, partition); // rejects an unknown partition
    cluster.transactions().awaitMarkers();
    int coordinator = coordinator();
    return cluster.call(() -> cluster.node(coordinator).committedOffset(groupId, topic, partition));
  }

  /**
   * Takes a member out, as the end of its session does: the others share its partitions, and it
   * hears of it when it speaks again.
   *
   * @param member its member id or its {@code client.id}
   */
  public void expire(String member) {
    GroupState now = state();
    GroupState.Member found =
        now.members().stream()
            .filter(one -> one.memberId().equals(member) || one.clientId().equals(member))
            .findFirst()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "%s is no member of group %s; its members are %s"
                            .formatted(member, groupId, now.members())));
    cluster.run(
        () -> {
          EngineNode coordinator = view.coordinator(groupId);
          if (coordinator != null) {
            coordinator.removeMember(groupId, found.memberId());
          }
        });
  }

  /**
   * Makes the group rebalance while all its members stay, as an instance does that comes and goes
   * at once. Members of the classic protocol hear of it with their next heartbeat and join again.
   * With {@code group.protocol=consumer} (KIP-848) the group gets a new epoch, and members hear
   * only of partitions that move, which as a rule none does.
   *
   * <p>Waits for the group to be stable before, and not for the rebalance to end.
   *
   * @throws IllegalStateException if it has no members
   */
  public void rebalance() {
    if (await(now -> now.members().isEmpty() || now.state().equals("Stable")).members().isEmpty()) {
      throw new IllegalStateException(
          "group %s has no members to rebalance; let a consumer subscribe and poll first"
              .formatted(groupId));
    }
    cluster.run(
        () -> {
          EngineNode coordinator = view.coordinator(groupId);
          if (coordinator == null) {
            throw new IllegalStateException(
                "group %s has just lost its coordinator; await its state first".formatted(groupId));
          }
          coordinator.rebalance(groupId);
        });
  }
}

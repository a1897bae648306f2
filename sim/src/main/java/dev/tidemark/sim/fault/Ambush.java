package dev.tidemark.sim.fault;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.sim.ClusterNode;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Injects a fault right after a node reaches a rare branch of the core, before it has finished the
 * work that follows from that branch.
 */
final class Ambush {
  private static final Map<Boolean, List<Probe>> BRANCHES =
      Stream.of(Probe.values())
          .filter(probe -> !probe.isOfTiering())
          .collect(Collectors.partitioningBy(Probe::isTransactional));
  private static final int LIMIT_MS = 4_000;
  private static final int MAX_TIMES = 3;

  /**
   * The longest delay from the branch to the fault. Frames that the node has sent by then may or
   * may not arrive.
   */
  private static final int MAX_LATER_MS = 4;

  private final FaultContext context;
  private final Probe branch;
  private final long atCount;
  private boolean disarmed;

  /**
   * Draws the branch to wait for: a step of a transaction if {@code inTransaction} is set,
   * otherwise any other branch.
   */
  Ambush(FaultContext context, boolean inTransaction) {
    List<Probe> branches = requireNonNull(BRANCHES.get(inTransaction));
    this.context = context;
    this.branch = branches.get(context.randomness.nextInt(branches.size()));
    this.atCount = branch.count() + 1 + context.randomness.nextInt(MAX_TIMES);
  }

  /**
   * Calls {@code fault} with the node that reached the branch, or {@code onTimeout} if none did in
   * time.
   */
  void arm(Consumer<ClusterNode> fault, Runnable onTimeout) {
    for (ClusterNode node : context.cluster.all()) {
      node.afterEvents(() -> check(node, fault));
    }
    context.when(
        () -> disarmed,
        LIMIT_MS,
        () -> {
          if (!disarmed) {
            disarm();
            onTimeout.run();
          }
        });
  }

  private void check(ClusterNode node, Consumer<ClusterNode> fault) {
    if (branch.count() >= atCount) {
      disarm();
      context.after(
          context.randomness.nextInt(MAX_LATER_MS),
          "ambush at " + branch,
          () -> fault.accept(node));
    }
  }

  private void disarm() {
    disarmed = true;
    context.cluster.all().forEach(node -> node.afterEvents(() -> {}));
  }
}

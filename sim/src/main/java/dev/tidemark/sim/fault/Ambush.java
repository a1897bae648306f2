package dev.tidemark.sim.fault;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.sim.ClusterNode;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Injects a fault right after a node reaches a rare branch of the core, while the work that follows is not done or only half done. */
final class Ambush {
  private static final Map<Boolean, List<Probe>> BRANCHES =
      Stream.of(Probe.values()).collect(Collectors.partitioningBy(Probe::isOfTransactions));
  private static final int LIMIT_MS = 4_000;
  private static final int MAX_TIMES = 3;

  /** Frames that the node has sent by then may or may not arrive. */
  private static final int MAX_LATER_MS = 4;

  private final FaultStage stage;
  private final Probe branch;
  private final long atCount;
  private boolean sprung;

  /** Draws the branch, either from the steps of transactions or from all others. */
  Ambush(FaultStage stage, boolean inTransaction) {
    List<Probe> branches = requireNonNull(BRANCHES.get(inTransaction));
    this.stage = stage;
    this.branch = branches.get(stage.randomness.nextInt(branches.size()));
    this.atCount = branch.count() + 1 + stage.randomness.nextInt(MAX_TIMES);
  }

  /** Calls {@code fault} with the node that reached the branch, or {@code onTimeout} if none did in time. */
  void lay(Consumer<ClusterNode> fault, Runnable inVain) {
    for (ClusterNode node : stage.cluster.all()) {
      node.afterEvents(() -> look(node, fault));
    }
    stage.when(
        () -> sprung,
        LIMIT_MS,
        () -> {
          if (!sprung) {
            leave();
            inVain.run();
          }
        });
  }

  private void look(ClusterNode node, Consumer<ClusterNode> fault) {
    if (branch.count() >= atCount) {
      leave();
      stage.after(
          stage.randomness.nextInt(MAX_LATER_MS), "ambush at " + branch, () -> fault.accept(node));
    }
  }

  private void leave() {
    sprung = true;
    stage.cluster.all().forEach(node -> node.afterEvents(() -> {}));
  }
}

package dev.tidemark.sim.fault;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.ExceptionTrap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The exceptions that nodes have contained. A restart hides whatever such an exception has left
 * stuck, so each is thrown once more after the last machine fault.
 */
final class ContainedExceptions {
  private record Contained(
      ClusterNode node,
      @Nullable NodeInsight process,
      ExceptionTrap trap,
      Consumer<String> addDetail) {}

  private final FaultContext context;
  private final List<Contained> pending = new ArrayList<>();
  private int repeatingNodes;

  ContainedExceptions(FaultContext context) {
    this.context = context;
  }

  void add(ClusterNode node, ExceptionTrap trap, Consumer<String> addDetail) {
    pending.add(new Contained(node, node.insight(), trap, addDetail));
  }

  boolean isOver() {
    return pending.isEmpty() && repeatingNodes == 0;
  }

  /** Nodes throw concurrently, and each one exception at a time. */
  void throwAgain() {
    for (ClusterNode node : context.cluster.all()) {
      repeatingNodes++;
      throwNext(node);
    }
  }

  private void throwNext(ClusterNode node) {
    Contained next = pending.stream().filter(one -> one.node == node).findFirst().orElse(null);
    if (next == null) {
      repeatingNodes--;
      return;
    }
    pending.remove(next);
    if (next.process == node.insight()) {
      throwNext(node);
    } else {
      new EventExceptions(context, node, next.trap.again(), next.addDetail, () -> throwNext(node))
          .repeat();
    }
  }
}

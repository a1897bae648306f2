package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Starts a reassignment of one partition, and lets it get as far as it can. Then random
 * reassignments, elections and cancellations follow each other before any has settled. Usually one
 * broker is down throughout, the leader's metadata stalls, and the controller restarts at the end.
 */
final class HandoverChurn {
  private static final int PERCENT_EACH = 80;
  private static final int MAX_REQUESTS = 8;
  private static final int MAX_PAUSE_MS = 200;
  private static final int CATCH_UP_LIMIT_MS = 2_500;
  private static final int MAX_RECOVERY_MS = 3_000;

  private final FaultContext context;
  private final CommittedState committed;
  private final AdminOperations admin;
  private final Consumer<String> addDetail;
  private final Runnable onDone;
  private final int partition;
  private final List<Runnable> repairs = new ArrayList<>();

  HandoverChurn(
      FaultContext context, CommittedState committed, Consumer<String> addDetail, Runnable onDone) {
    this.context = context;
    this.committed = committed;
    this.admin = new AdminOperations(context);
    this.addDetail = addDetail;
    this.onDone = onDone;
    this.partition = context.randomness.nextInt(context.partitions);
  }

  void inject() {
    addDetail.accept("partition " + partition);
    if (context.randomness.chance(PERCENT_EACH)) {
      ClusterNode node = context.pick(context.cluster.brokers());
      addDetail.accept(node.host() + " is down");
      node.kill();
      repairs.add(node::start);
    }
    later(() -> {
      admin.reassign(partition);
      later(() -> context.when(this::hasCaughtUp, CATCH_UP_LIMIT_MS, this::elect));
    });
  }

  private void later(Runnable next) {
    context.after(MAX_PAUSE_MS / 2 + context.randomness.nextInt(MAX_PAUSE_MS / 2), "next", next);
  }

  private boolean hasCaughtUp() {
    return committed.assigned(context.topic, partition).stream()
        .filter(id -> context.cluster.node(id).isRunning())
        .allMatch(committed.isr(context.topic, partition)::contains);
  }

  private void elect() {
    admin.elect();
    later(() -> later(this::churn));
  }

  private void churn() {
    ClusterNode leader = context.leader(committed, partition);
    if (leader != null && context.randomness.chance(PERCENT_EACH)) {
      addDetail.accept(leader.host() + " stalls");
      leader.stallMetadata(true);
      repairs.add(() -> leader.stallMetadata(false));
    }
    sendRequests(1 + context.randomness.nextInt(MAX_REQUESTS));
  }

  private void sendRequests(int remaining) {
    switch (context.randomness.nextInt(3)) {
      case 0 -> admin.reassign(partition);
      case 1 -> admin.cancel(partition);
      default -> admin.elect();
    }
    later(remaining > 1 ? () -> sendRequests(remaining - 1) : this::end);
  }

  private void end() {
    for (ClusterNode node : context.cluster.all()) {
      if (node.isRunning()
          && context.isController(node)
          && context.randomness.chance(PERCENT_EACH)) {
        addDetail.accept(node.host() + " restarts");
        node.kill();
        node.start();
      }
    }
    context.after(
        context.randomness.nextInt(MAX_RECOVERY_MS),
        "all return",
        () -> {
          repairs.forEach(Runnable::run);
          onDone.run();
        });
  }
}

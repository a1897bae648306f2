package dev.tidemark.cli.move;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Goal;
import dev.tidemark.plan.Plan;
import dev.tidemark.plan.PlanLimits;
import dev.tidemark.plan.Planner;
import dev.tidemark.plan.TopicGrowth;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;

/** {@code tidemark balance}. */
@Command(
    name = "balance",
    description =
        "Gives each broker an even share of replicas and leaders, spreads partitions over the racks, and relieves full disks.")
public final class BalanceCommand extends MoveCommand {
  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    LiveCluster cluster = LiveCluster.fetch(admin, bootstrap.calls());
    Map<String, Integer> factors =
        TopicGrowth.due(cluster.model(), ReplicaTargets.ofInternalTopics(cluster.brokerConfigs()));
    Plan plan = Planner.plan(cluster.model(), Goal.balance(factors), options.limits());
    for (Plan.Load load : plan.loads()) {
      if (load.before().replicas() > 0
          && !cluster.ids(ClusterModel.State.ACTIVE).contains(load.brokerId())
          && !cluster.ids(ClusterModel.State.CORDONED).contains(load.brokerId())) {
        throw CommandException.failed(
            "broker %1$s has replicas and is down, so a balance would not last; start it, or run 'tidemark broker retire %1$s' if it is gone"
                .formatted(load.brokerId()));
      }
    }
    factors.forEach(
        (topic, factor) -> System.out.printf("%s grows to %s replicas.%n", topic, factor));
    Moves moves = moves(admin, Moves.Style.SUMMARY).start(cluster, plan, any -> true);
    warn(cluster, plan);
    moves.awaitIfAsked();
  }

  private void warn(LiveCluster cluster, Plan plan) {
    for (int id : cluster.ids(ClusterModel.State.CORDONED)) {
      System.err.printf(
          "Broker %1$s is left out until 'tidemark config unset --broker %1$s %2$s'.%n",
          id, CordonedBrokers.KEY);
    }
    int lagging =
        cluster.partitions(one -> !one.isMoving() && !one.isr().containsAll(one.replicas())).size();
    if (lagging > 0) {
      System.err.printf(
          "Warning: replicas of %s are not in sync, which limits the plan; balance again when they are.%n",
          MoveText.partitions(lagging));
    }
    plan.obstacles().forEach(one -> System.err.println("Warning: " + options.text(one) + "."));
    if (plan.isLimitedByDisks() && plan.obstacles().isEmpty()) {
      System.err.printf(
          "Warning: the plan is limited by disk space, since balancing fills no disk beyond %s%%; see --max-disk-percent.%n",
          new PlanLimits(options.maxDiskPercent(), false).relievedPercent());
    }
  }
}

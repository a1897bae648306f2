package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.cluster.ReplicaSpread;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.CordonedBrokers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark broker drain}. */
@Command(
    name = "drain",
    description =
        "Moves all replicas off a broker and cordons it against new ones, so that it can be removed.")
final class BrokerDrainCommand extends AdminCommand {
  @Parameters(paramLabel = "ID", description = "The broker's id.")
  int id;

  @Option(names = "--dry-run", description = "Print the moves, and change nothing.")
  boolean dryRun;

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    ClusterState state = ClusterState.fetch(admin);
    state.requireRegistered(id);
    state.requireComplete(bootstrap.calls());
    Map<TopicPartition, List<Integer>> hosted = state.replicas(id);
    List<Integer> others = new ArrayList<>(state.serving());
    others.remove(Integer.valueOf(id));
    others.removeAll(cordoned(admin, others));
    ReplicaSpread spread = new ReplicaSpread(hosted, others, state.replicas(-1));
    if (!spread.vacate(one -> one == id)) {
      throw CommandException.failed(
          "without broker %d there are too few brokers for the replication factor (remaining: %s); add a broker first (drained brokers do not count)"
              .formatted(id, Reassignments.text(others)));
    }
    Reassignments.start(admin, hosted, spread.changes(), dryRun);
    if (!dryRun) {
      cordon(admin);
    }
  }

  private static List<Integer> cordoned(Admin admin, List<Integer> brokers)
      throws CommandException, InterruptedException {
    List<Integer> cordoned = new ArrayList<>();
    await(admin.describeConfigs(brokers.stream().map(BrokerDrainCommand::resource).toList()).all())
        .forEach(
            (broker, config) -> {
              ConfigEntry entry = config.get(CordonedBrokers.KEY);
              if (entry != null && CordonedBrokers.ALL.equals(entry.value())) {
                cordoned.add(Integer.valueOf(broker.name()));
              }
            });
    return cordoned;
  }

  /**
   * Cordons the broker, so that it gets no new partitions. A failure only prints a warning: the
   * admin client sends this request to the broker itself, which may be down, and Tidemark 0.1.0
   * rejects the config.
   */
  private void cordon(Admin admin) throws InterruptedException {
    AlterConfigOp set =
        new AlterConfigOp(
            new ConfigEntry(CordonedBrokers.KEY, CordonedBrokers.ALL), AlterConfigOp.OpType.SET);
    try {
      Brokers.requireAll(admin, List.of(id));
      await(admin.incrementalAlterConfigs(Map.of(resource(id), List.of(set))).all());
      System.out.printf(
          "New partitions avoid broker %d until 'tidemark config unset --broker %d %s'.%n",
          id, id, CordonedBrokers.KEY);
    } catch (CommandException e) {
      System.err.printf(
          "Warning: broker %d can still get new partitions until it is unregistered: %s%n",
          id, e.getMessage());
    }
  }

  private static ConfigResource resource(int brokerId) {
    return new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(brokerId));
  }
}

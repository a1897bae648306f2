package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.move.LiveCluster;
import dev.tidemark.cli.move.MoveCommand;
import dev.tidemark.cli.move.Moves;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.plan.Goal;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidemark broker drain}. */
@Command(
    name = "drain",
    description =
        "Moves all replicas off a broker and cordons it against new ones, so that it can be removed.")
final class BrokerDrainCommand extends MoveCommand {
  @Parameters(paramLabel = "ID", description = "The broker's id.")
  int id;

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    LiveCluster cluster = LiveCluster.fetch(admin, bootstrap.calls());
    cluster.state().requireRegistered(id);
    Moves moves =
        moves(admin, Moves.Style.LIST)
            .start(
                cluster,
                options.plan(cluster, Goal.drain(Set.of(id))),
                one -> one.replicas().contains(id));
    if (!options.dryRun) {
      cordon(admin);
    }
    moves.awaitIfAsked();
  }

  /**
   * Cordons the broker, so that it gets no new partitions. A failure only prints a warning, since
   * Tidemark 0.1.0 rejects the config, and Kafka does for a broker that is down.
   */
  private void cordon(Admin admin) throws InterruptedException {
    try {
      if (Brokers.ids(admin).contains(id)) {
        Brokers.set(admin, Brokers.resource(id), CordonedBrokers.KEY, CordonedBrokers.ALL);
      } else {
        Brokers.setWhileDown(
            admin, bootstrap.calls(), id, CordonedBrokers.KEY, CordonedBrokers.ALL);
      }
      System.out.printf(
          "New partitions avoid broker %d until 'tidemark config unset --broker %d %s'.%n",
          id, id, CordonedBrokers.KEY);
    } catch (CommandException e) {
      System.err.printf(
          "Warning: broker %d can still get new partitions until it is unregistered: %s%n",
          id, e.getMessage());
    }
  }
}

package dev.tidemark.cli.broker;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark broker unregister}. */
@Command(
    name = "unregister",
    description =
        "Removes the registration of a stopped broker that has no replicas, or has lost its disk.")
final class BrokerUnregisterCommand extends AdminCommand {
  @Parameters(paramLabel = "ID", description = "The broker's id.")
  int id;

  @Option(
      names = "--disk-lost",
      description =
          "Unregister it although it has replicas, so that an empty node can replace it. Records that only it had are given up.")
  boolean isDiskLost;

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    ClusterState state = ClusterState.fetch(admin);
    state.requireRegistered(id);
    state.requireComplete(bootstrap.calls());
    Set<TopicPartition> replicas = state.replicas(id).keySet();
    boolean isRunning = state.serving().contains(id);
    List<TopicPartition> offline =
        replicas.stream().filter(one -> hasNoLeader(state, one)).toList();
    if (!replicas.isEmpty() && !isDiskLost) {
      throw CommandException.failed(
          isRunning || offline.isEmpty()
              ? "broker %1$d still has replicas (%2$d); move them with 'tidemark broker drain %1$d' first"
                  .formatted(id, replicas.size())
              : "broker %1$d still has replicas (%2$d), and %3$s cannot move without a leader. Start the brokers that are down. If the disk of this one is lost, run 'tidemark broker unregister %1$d --disk-lost', which gives up the records that only it had"
                  .formatted(id, replicas.size(), Phrases.firstAndCount(offline)));
    }
    if (isRunning) {
      throw CommandException.failed(
          "broker " + id + " is still running and would register again; stop it first");
    }
    Void _ = await(admin.unregisterBroker(id).all());
    System.out.println("Unregistered broker " + id + ".");
    if (!offline.isEmpty()) {
      System.out.printf(
          "These partitions wait for its replacement, and then lack the records that only it had: %s.%n",
          offline.stream().map(String::valueOf).collect(Collectors.joining(", ")));
    }
  }

  private static boolean hasNoLeader(ClusterState state, TopicPartition partition) {
    Node leader = requireNonNull(state.partitions().get(partition)).leader();
    return leader == null || leader.id() < 0;
  }
}

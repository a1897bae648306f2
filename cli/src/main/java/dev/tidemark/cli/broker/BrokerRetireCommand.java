package dev.tidemark.cli.broker;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.move.LiveCluster;
import dev.tidemark.cli.move.MoveCommand;
import dev.tidemark.cli.move.Moves;
import dev.tidemark.cli.quorum.VoterRetirement;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Goal;
import dev.tidemark.plan.Plan;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.LostTailCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code tidemark broker retire}. Each step finds out what is left to do, so it can be repeated.
 */
@Command(
    name = "retire",
    description =
        "Takes running or dead nodes out of the cluster: moves their replicas, gives up their votes and unregisters them. It always waits.")
final class BrokerRetireCommand extends MoveCommand {
  /** A topic that is created during one round needs another. */
  private static final int MAX_ROUNDS = 10;

  @Parameters(
      paramLabel = "NODE",
      arity = "1..*",
      description = "A node's id, its host, or HOST:PORT.")
  List<String> names = new ArrayList<>();

  @Override
  protected void run(Admin admin) throws CommandException, IOException, InterruptedException {
    options.waits = true;
    LiveCluster cluster = LiveCluster.fetch(admin, bootstrap.calls());
    Set<Integer> ids = NodeNames.resolve(admin, cluster, names);
    if (ids.isEmpty()) {
      return;
    }
    if (ids.containsAll(cluster.ids(ClusterModel.State.ACTIVE))) {
      throw CommandException.failed(
          "no broker would be left; add one first (drained brokers do not count)");
    }
    Plan plan = plan(cluster, ids);
    // A dead voter goes first, since that makes room for the next change.
    List<Integer> deadFirst =
        ids.stream().sorted(Comparator.comparing(cluster.state().serving()::contains)).toList();
    VoterRetirement.check(admin, deadFirst.get(0));
    checkRemainingVoters(admin, ids);
    List<Node> running =
        cluster.state().brokers().stream()
            .filter(one ->
                ids.contains(one.id()) && !cluster.ids(ClusterModel.State.DOWN).contains(one.id()))
            .toList();
    for (Node node : running) {
      warnOfLostTails(node);
      if (!options.dryRun) {
        Brokers.set(admin, Brokers.resource(node.id()), CordonedBrokers.KEY, CordonedBrokers.ALL);
      }
    }
    drain(admin, cluster, plan, ids);
    if (!options.dryRun) {
      for (int id : deadFirst) {
        VoterRetirement.run(admin, id);
        unregister(admin, id);
      }
    }
  }

  private static void checkRemainingVoters(Admin admin, Set<Integer> ids)
      throws CommandException, InterruptedException {
    var voters = await(admin.describeMetadataQuorum().quorumInfo()).voters();
    long left = voters.stream().filter(one -> !ids.contains(one.replicaId())).count();
    if (left == 0) {
      throw CommandException.failed(
          "no voter would be left; join nodes with the controller role, and retire the voters one at a time");
    }
    if (left < voters.size() && left < 3) {
      System.err.printf(
          "Warning: unless a spare controller gets the vote, the quorum is left with %s and tolerates no failure.%n",
          left == 1 ? "one voter" : "two voters");
    }
  }

  private Plan plan(LiveCluster cluster, Set<Integer> ids) throws CommandException {
    Plan plan = options.plan(cluster, Goal.drain(ids));
    cluster.requireCanEnd(plan);
    return plan;
  }

  private void drain(Admin admin, LiveCluster cluster, Plan plan, Set<Integer> ids)
      throws CommandException, IOException, InterruptedException {
    // Once it has listed the brokers, it can do without the bootstrap server, which may stop.
    ClusterCalls calls = bootstrap.calls();
    var _ = calls.brokers();
    Predicate<ClusterModel.Partition> isHosted = one -> !Collections.disjoint(one.replicas(), ids);
    moves(admin, Moves.Style.SUMMARY).start(cluster, plan, isHosted).awaitIfAsked();
    for (int round = 1; !options.dryRun; round++) {
      LiveCluster later = LiveCluster.fetch(admin, calls);
      if (later.partitions(isHosted).isEmpty()) {
        return;
      }
      if (round == MAX_ROUNDS) {
        throw CommandException.failed(
            "new partitions keep being placed on "
                + Phrases.brokers(ids)
                + "; pause the creation of topics, and run the command again");
      }
      moves(admin, Moves.Style.SUMMARY).start(later, plan(later, ids), isHosted).awaitIfAsked();
    }
  }

  private void warnOfLostTails(Node node) throws CommandException, IOException {
    if (bootstrap.calls().isTidemark()
        && new LostTailCalls(bootstrap.calls().caller()).list(node, null).count() > 0) {
      System.err.printf(
          "Warning: broker %s has lost tails, which go with its disk; see 'tidemark lost-tail list' before you stop it.%n",
          node.id());
    }
  }

  /** Its machine may boot again, and the broker then registers. Kafka takes no such configs. */
  private void markWhileDown(Admin admin, int id) throws CommandException, InterruptedException {
    if (Moves.isUpgraded(admin)) {
      Brokers.setWhileDown(admin, bootstrap.calls(), id, CordonedBrokers.KEY, CordonedBrokers.ALL);
      Brokers.setWhileDown(admin, bootstrap.calls(), id, MoveKeys.RETIRED, "true");
    }
  }

  /**
   * A running broker would register again, so the controller does that step once it has stopped.
   */
  private void unregister(Admin admin, int id) throws CommandException, InterruptedException {
    Optional<Node> broker =
        await(
                admin
                    .describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                    .nodes())
            .stream()
            .filter(one -> one.id() == id)
            .findFirst();
    if (broker.isEmpty() || broker.get().isFenced()) {
      if (broker.isPresent()) {
        markWhileDown(admin, id);
        await(admin.unregisterBroker(id).all());
      }
      System.out.printf("Node %s is retired.%n", id);
      return;
    }
    Brokers.set(
        admin,
        Brokers.resource(id),
        CordonedBrokers.KEY,
        CordonedBrokers.ALL); // it may have been down before
    if (Moves.isUpgraded(admin)) {
      Brokers.set(admin, Brokers.resource(id), MoveKeys.RETIRED, "true");
      System.out.printf("Node %s is retired. Stop it; the cluster then unregisters it.%n", id);
    } else {
      System.out.printf(
          "Node %s is retired. Stop it, then run this command again to unregister it.%n", id);
    }
  }
}

package dev.tidemark.cli.move;

import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Plan;
import dev.tidemark.server.survey.ClusterCalls;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Prints, throttles, starts and awaits the moves of one command. */
public final class Moves {
  /** The controller takes other work between two requests. */
  static final int PARTITIONS_PER_REQUEST = 1_000;

  private static final int MAX_LISTED = 10;

  /** How a command reports and throttles by default. */
  public enum Style {
    /** A line for each move, and no throttle. */
    LIST,
    /** A table of the brokers' shares, and the default throttle. */
    SUMMARY
  }

  private final Admin admin;
  private final ClusterCalls calls;
  private final MoveOptions options;
  private final Style style;
  private final Map<TopicPartition, List<Integer>> targets = new HashMap<>();

  public Moves(Admin admin, ClusterCalls calls, MoveOptions options, Style style) {
    this.admin = admin;
    this.calls = calls;
    this.options = options;
    this.style = style;
  }

  /** Whether the cluster throttles moves, and cleans up after them. */
  public static boolean isUpgraded(Admin admin) throws CommandException, InterruptedException {
    var level =
        AdminCommand.await(admin.describeFeatures().featureMetadata())
            .finalizedFeatures()
            .get(MetadataBootstrap.TIDEMARK_FEATURE);
    return level != null && level.maxVersionLevel() >= ClusterFeatures.HEALING_LEVEL;
  }

  /**
   * Prints the plan, and starts it unless this is a dry run.
   *
   * @param scope the partitions whose running moves an earlier run of the command may have started
   */
  public Moves start(LiveCluster cluster, Plan plan, Predicate<ClusterModel.Partition> scope)
      throws CommandException, InterruptedException {
    List<ClusterModel.Partition> running = cluster.partitions(ClusterModel.Partition::isMoving);
    running.stream().filter(scope).forEach(one -> targets.put(one.id(), one.target()));
    plan.moves().forEach(move -> targets.put(move.partition(), move.to()));
    if (targets.isEmpty()) {
      System.out.println("No replicas need to move.");
      return this;
    }
    Long rate =
        MoveThrottle.choose(
            admin, options.bytesPerSecond, style == Style.SUMMARY, !running.isEmpty());
    if (!options.dryRun) {
      MoveThrottle.set(admin, rate);
      submit(plan.moves(), true);
      submit(plan.moves(), false);
      MoveThrottle.set(admin, rate); // the controller may just have removed that of earlier moves
    }
    print(plan);
    if (rate != null && rate != Long.MAX_VALUE) {
      System.out.printf(
          "Each broker catches up at %s at most, until the moves have ended.%n",
          rate == MoveKeys.HEALING_RATE
              ? HealingConfig.THROTTLED_RATE
              : MoveText.bytes(rate) + "/s");
    }
    if (options.dryRun) {
      System.out.println("Nothing was changed.");
    } else if (!options.waits) {
      System.out.println(
          "The moves have started; 'tidemark topic moves' shows those still in progress.");
    }
    return this;
  }

  private void submit(List<Plan.Move> all, boolean resizes)
      throws CommandException, InterruptedException {
    List<Plan.Move> moves = all.stream().filter(move -> move.resizes() == resizes).toList();
    for (int i = 0; i < moves.size(); i += PARTITIONS_PER_REQUEST) {
      Map<TopicPartition, Optional<NewPartitionReassignment>> request = new HashMap<>();
      moves
          .subList(i, Math.min(moves.size(), i + PARTITIONS_PER_REQUEST))
          .forEach(move ->
              request.put(move.partition(), Optional.of(new NewPartitionReassignment(move.to()))));
      send(request, resizes);
    }
  }

  /**
   * Unless {@code resizes}, the controller rejects a move that was planned from outdated replicas.
   */
  private void send(
      Map<TopicPartition, Optional<NewPartitionReassignment>> request, boolean resizes)
      throws CommandException, InterruptedException {
    var guard = new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(resizes);
    for (KafkaFuture<Void> result :
        admin.alterPartitionReassignments(request, guard).values().values()) {
      try {
        AdminCommand.await(result);
      } catch (CommandException e) {
        if (e.getCause() instanceof UnsupportedVersionException && !resizes) {
          send(request, true); // Kafka before 4.1
          return;
        }
        if (e.getCause() instanceof InvalidReplicationFactorException) {
          throw CommandException.failed(
              "replicas changed while the moves were planned, so not all have started; run the command again",
              e);
        }
        if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) { // deleted meanwhile
          throw e;
        }
      }
    }
  }

  private void print(Plan plan) {
    if (plan.moves().isEmpty()) {
      System.out.printf(
          "No more replicas need to move; %s still moving.%n",
          targets.size() == 1 ? "1 partition is" : targets.size() + " partitions are");
      return;
    }
    if (style == Style.LIST || options.dryRun || plan.moves().size() <= MAX_LISTED) {
      plan.moves()
          .forEach(move ->
              System.out.printf(
                  "%s  %s -> %s%n",
                  move.partition(),
                  Reassignments.text(move.from()),
                  Reassignments.text(move.to())));
    }
    if (style == Style.SUMMARY) {
      MoveText.printShares(plan);
    }
  }

  /** With {@code --wait}, returns once the moves have ended and their preferred leaders lead. */
  public void awaitIfAsked() throws CommandException, InterruptedException {
    if (options.waits && !options.dryRun && !targets.isEmpty()) {
      MoveWait wait = new MoveWait(admin, calls);
      wait.untilEnded(targets::containsKey);
      wait.requireReached(targets);
      electPreferred(List.copyOf(targets.keySet()));
      System.out.println("The moves have ended.");
    }
  }

  /** An election that fails is left to auto.leader.rebalance.enable. */
  private void electPreferred(List<TopicPartition> partitions)
      throws CommandException, InterruptedException {
    for (int i = 0; i < partitions.size(); i += PARTITIONS_PER_REQUEST) {
      Set<TopicPartition> some =
          new HashSet<>(
              partitions.subList(i, Math.min(partitions.size(), i + PARTITIONS_PER_REQUEST)));
      AdminCommand.await(admin.electLeaders(ElectionType.PREFERRED, some).partitions());
    }
  }
}

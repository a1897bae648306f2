package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.cluster.ReplicaSpread;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic reassign}. */
@Command(
    name = "reassign",
    description = "Moves replicas of a topic to other brokers; the partitions stay available.")
final class TopicReassignCommand extends AdminCommand {
  @Parameters(paramLabel = "NAME", description = "The topic's name.")
  String name = "";

  @Option(
      names = "--brokers",
      paramLabel = "ID",
      split = ",",
      description =
          "Spread replicas and preferred leaders evenly over these brokers, moving as few as possible.")
  List<Integer> brokers = new ArrayList<>();

  @Option(
      names = "--replicas",
      paramLabel = "ID",
      split = ",",
      description = "Exactly these replicas for --partition, the preferred leader first.")
  List<Integer> replicas = new ArrayList<>();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "The partition for --replicas.")
  @Nullable Integer partition;

  @Option(
      names = {"-r", "--replication-factor"},
      paramLabel = "N",
      description = "With --brokers: add replicas until each partition has N.")
  @Nullable Integer replicationFactor;

  @Option(names = "--dry-run", description = "Print the moves, and change nothing.")
  boolean dryRun;

  @Override
  protected void validateArguments() throws CommandException {
    Topics.requireName(name);
    if (brokers.isEmpty() == replicas.isEmpty() || replicas.isEmpty() != (partition == null)) {
      throw CommandException.usage("give --brokers, or --partition with --replicas");
    }
    if (replicationFactor != null
        && (brokers.isEmpty() || replicationFactor > brokers.stream().distinct().count())) {
      throw CommandException.usage(
          "--replication-factor needs --brokers with at least that many brokers");
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Brokers.requireAll(admin, brokers.isEmpty() ? replicas : brokers);
    Map<TopicPartition, List<Integer>> before = new TreeMap<>(ClusterState.ORDER);
    for (TopicPartitionInfo one : Topics.describe(admin, name).partitions()) {
      before.put(new TopicPartition(name, one.partition()), ClusterState.ids(one.replicas()));
    }
    Map<TopicPartition, List<Integer>> changes =
        brokers.isEmpty() ? exactly(before) : spread(before);
    Reassignments.start(admin, before, changes, dryRun);
  }

  private Map<TopicPartition, List<Integer>> exactly(Map<TopicPartition, List<Integer>> before)
      throws CommandException {
    TopicPartition one =
        Topics.requirePartition(name, partition == null ? 0 : partition, before.size());
    return replicas.equals(before.get(one)) ? Map.of() : Map.of(one, replicas);
  }

  private Map<TopicPartition, List<Integer>> spread(Map<TopicPartition, List<Integer>> before)
      throws CommandException {
    ReplicaSpread spread = new ReplicaSpread(before, brokers, before);
    if (!spread.vacate(id -> !brokers.contains(id))) {
      throw CommandException.failed(
          "a partition of %s has %d replicas, but --brokers names fewer brokers; name at least that many"
              .formatted(name, before.values().stream().mapToInt(List::size).max().orElse(0)));
    }
    if (replicationFactor != null) {
      int target = replicationFactor;
      if (before.values().stream().anyMatch(ids -> ids.size() > target)) {
        throw CommandException.failed(
            "a partition of %s has more than %d replicas, and --replication-factor can only add replicas; choose those to keep with --partition and --replicas"
                .formatted(name, target));
      }
      spread.raiseTo(target);
    }
    spread.balance();
    return spread.changes();
  }
}

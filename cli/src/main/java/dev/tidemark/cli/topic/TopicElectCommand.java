package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.SilentReplicaWarning;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic elect}. */
@Command(
    name = "elect",
    description =
        "Moves leadership back to the preferred leader, the first replica of each partition.")
final class TopicElectCommand extends AdminCommand {
  @Parameters(paramLabel = "NAME", arity = "0..*", description = "Only these topics. Default: all.")
  List<String> names = new ArrayList<>();

  @Option(
      names = "--unclean",
      description =
          "Elect an out-of-sync replica for partitions without a leader. This loses acknowledged records.")
  boolean unclean;

  @Option(
      names = "--all",
      description = "All topics, including internal ones. --unclean needs this or names.")
  boolean all;

  @Override
  protected void validateArguments() throws CommandException {
    for (String name : names) {
      Topics.requireName(name);
    }
    if (all && !names.isEmpty()) {
      throw CommandException.usage("use either --all or topic names");
    }
    if (unclean && names.isEmpty() && !all) {
      throw CommandException.usage(
          "--unclean loses records; name the topics explicitly, or use --all");
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Set<TopicPartition> partitions = new HashSet<>();
    List<Integer> live = unclean ? ids(await(admin.describeCluster().nodes())) : List.of();
    for (String name : names) {
      for (TopicPartitionInfo one : Topics.describe(admin, name).partitions()) {
        TopicPartition partition = new TopicPartition(name, one.partition());
        partitions.add(partition);
        if (unclean && (one.leader() == null || one.leader().isEmpty())) {
          SilentReplicaWarning.of(partition, ids(one.replicas()), live)
              .ifPresent(System.out::println);
        }
      }
    }
    ElectionType type = unclean ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
    Map<TopicPartition, Optional<Throwable>> results = new TreeMap<>(ClusterState.ORDER);
    results.putAll(
        await(admin.electLeaders(type, names.isEmpty() ? null : partitions).partitions()));
    results.values().removeIf(TopicElectCommand::isNotNeeded);
    report(results);
  }

  private static List<Integer> ids(Collection<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }

  private static boolean isNotNeeded(Optional<Throwable> result) {
    return result.isPresent() && result.get() instanceof ElectionNotNeededException;
  }

  private static void report(Map<TopicPartition, Optional<Throwable>> results)
      throws CommandException {
    List<String> errors = new ArrayList<>();
    results.forEach((partition, failure) -> {
      if (failure.isPresent()) {
        errors.add(partition + ": " + FailureText.of(failure.get()));
      } else {
        System.out.println("Elected a leader of " + partition + ".");
      }
    });
    if (!errors.isEmpty()) {
      throw CommandException.failed(String.join("; ", errors));
    }
    if (results.isEmpty()) {
      System.out.println("No election was needed.");
    }
  }
}

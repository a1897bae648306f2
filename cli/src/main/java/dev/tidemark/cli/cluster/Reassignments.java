package dev.tidemark.cli.cluster;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Starts and lists partition reassignments. */
public final class Reassignments {
  private Reassignments() {}

  /** Prints the reassignments, and starts them unless this is a dry run. */
  public static void start(
      Admin admin,
      Map<TopicPartition, List<Integer>> before,
      Map<TopicPartition, List<Integer>> changes,
      boolean dryRun)
      throws CommandException, InterruptedException {
    if (changes.isEmpty()) {
      System.out.println("No replicas need to move.");
      return;
    }
    Map<TopicPartition, Optional<NewPartitionReassignment>> requested = new HashMap<>();
    changes.forEach(
        (partition, ids) ->
            requested.put(partition, Optional.of(new NewPartitionReassignment(ids))));
    if (!dryRun) {
      Void unused = AdminCommand.await(admin.alterPartitionReassignments(requested).all());
    }
    changes.forEach(
        (partition, ids) ->
            System.out.printf("%s  %s -> %s%n", partition, text(before.get(partition)), text(ids)));
    System.out.println(
        dryRun
            ? "Nothing was changed."
            : "The moves have started; 'tidemark topic moves' shows those still in progress.");
  }

  /** Returns the reassignments in progress, sorted by partition. */
  public static Map<TopicPartition, PartitionReassignment> inProgress(Admin admin)
      throws CommandException, InterruptedException {
    Map<TopicPartition, PartitionReassignment> sorted = new TreeMap<>(ClusterState.ORDER);
    sorted.putAll(AdminCommand.await(admin.listPartitionReassignments().reassignments()));
    return sorted;
  }

  public static String text(@Nullable List<Integer> ids) {
    return ids == null ? "" : ids.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}

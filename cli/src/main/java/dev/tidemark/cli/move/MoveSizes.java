package dev.tidemark.cli.move;

import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.server.survey.ClusterCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** What running moves have yet to copy, by the sizes that the brokers report. */
public final class MoveSizes {
  private final Map<Integer, ClusterModel.Broker> responding = new HashMap<>();

  private MoveSizes() {}

  public static MoveSizes fetch(Admin admin, ClusterCalls calls)
      throws CommandException, InterruptedException {
    MoveSizes sizes = new MoveSizes();
    for (ClusterModel.Broker broker :
        LiveCluster.measure(calls, AdminCommand.await(admin.describeCluster().nodes()))) {
      if (broker.state() != ClusterModel.State.DOWN) {
        sizes.responding.put(broker.id(), broker);
      }
    }
    return sizes;
  }

  /** Null if none of the present replicas' brokers responds. */
  public @Nullable Long bytesLeft(TopicPartition partition, PartitionReassignment move) {
    OptionalLong size =
        move.replicas().stream()
            .filter(id -> responding.containsKey(id) && !move.addingReplicas().contains(id))
            .mapToLong(id -> bytes(id, partition))
            .max();
    return size.isEmpty()
        ? null
        : move.addingReplicas().stream()
            .mapToLong(id -> Math.max(0, size.getAsLong() - bytes(id, partition)))
            .sum();
  }

  /** The brokers without which the move cannot end, and that do not respond. */
  List<Integer> missing(TopicPartition partition, PartitionReassignment move) {
    boolean hasSource = bytesLeft(partition, move) != null;
    return move.replicas().stream()
        .filter(id ->
            !responding.containsKey(id) && !(hasSource && move.removingReplicas().contains(id)))
        .toList();
  }

  private long bytes(int brokerId, TopicPartition partition) {
    ClusterModel.Broker broker = responding.get(brokerId);
    return broker == null ? 0 : broker.bytesOf(partition);
  }
}

package dev.tidemark.cli.move;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.plan.ClusterModel;
import dev.tidemark.plan.Plan;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;

/**
 * A running cluster, as the planner needs it.
 *
 * @param brokerConfigs what the brokers' server.properties set
 */
public record LiveCluster(
    ClusterState state, ClusterModel model, Map<String, String> brokerConfigs) {
  private static final int LOG_DIRS_TIMEOUT_MS = 10_000;

  /** Fails if ACLs hide a topic. */
  public static LiveCluster fetch(Admin admin, ClusterCalls calls)
      throws CommandException, InterruptedException {
    LiveCluster visible = fetchVisible(admin, calls);
    visible.state.requireComplete(calls);
    return visible.withConfigs(admin);
  }

  /** Needs no permission on configs, and so knows of no cordon. */
  public static LiveCluster fetchVisible(Admin admin, ClusterCalls calls)
      throws CommandException, InterruptedException {
    // A move that ends or starts in between must not be taken for a longer replica list.
    Map<TopicPartition, PartitionReassignment> moves = Reassignments.inProgress(admin);
    ClusterState state = ClusterState.fetch(admin);
    moves.putAll(Reassignments.inProgress(admin));
    List<ClusterModel.Partition> partitions = new ArrayList<>();
    state
        .partitions()
        .forEach((id, info) -> {
          PartitionReassignment move =
              moves.getOrDefault(
                  id,
                  new PartitionReassignment(
                      ClusterState.ids(info.replicas()), List.of(), List.of()));
          partitions.add(
              new ClusterModel.Partition(
                  id,
                  move.replicas(),
                  move.addingReplicas(),
                  move.removingReplicas(),
                  ClusterState.ids(info.isr()),
                  info.leader() == null ? -1 : info.leader().id()));
        });
    return new LiveCluster(
        state, new ClusterModel(measure(calls, state.brokers()), partitions), Map.of());
  }

  /** A broker that does not respond counts as down. */
  static List<ClusterModel.Broker> measure(ClusterCalls calls, Collection<Node> nodes) {
    return nodes.stream()
        .map(node -> ClusterCalls.async(() -> measure(calls, node)))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  private static ClusterModel.Broker measure(ClusterCalls calls, Node node) {
    List<ClusterModel.LogDir> dirs = node.isFenced() ? List.of() : logDirs(calls, node);
    return new ClusterModel.Broker(
        node.id(),
        Objects.toString(node.rack(), ""),
        dirs.isEmpty() ? ClusterModel.State.DOWN : ClusterModel.State.ACTIVE,
        dirs);
  }

  private static List<ClusterModel.LogDir> logDirs(ClusterCalls calls, Node node) {
    try {
      return ClusterModel.LogDir.allIn(
          (DescribeLogDirsResponseData)
              calls.call(
                  node, new DescribeLogDirsRequestData().setTopics(null), LOG_DIRS_TIMEOUT_MS));
    } catch (IOException e) {
      return List.of();
    }
  }

  private LiveCluster withConfigs(Admin admin) throws CommandException, InterruptedException {
    Map<ConfigResource, Config> configs =
        AdminCommand.await(
            admin
                .describeConfigs(
                    ids(ClusterModel.State.ACTIVE).stream().map(Brokers::resource).toList())
                .all());
    Map<String, String> set = new TreeMap<>();
    List<ClusterModel.Broker> brokers = new ArrayList<>();
    for (ClusterModel.Broker broker : model.brokers()) {
      Config config = configs.getOrDefault(Brokers.resource(broker.id()), new Config(List.of()));
      config.entries().stream()
          .filter(one ->
              one.source() == ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG && one.value() != null)
          .forEach(one -> set.putIfAbsent(one.name(), one.value()));
      ConfigEntry cordon = config.get(CordonedBrokers.KEY);
      brokers.add(
          cordon != null && CordonedBrokers.ALL.equals(cordon.value())
              ? new ClusterModel.Broker(
                  broker.id(), broker.rack(), ClusterModel.State.CORDONED, broker.logDirs())
              : broker);
    }
    return new LiveCluster(state, new ClusterModel(brokers, model.partitions()), set);
  }

  public List<Integer> ids(ClusterModel.State wanted) {
    return model.brokers().stream()
        .filter(one -> one.state() == wanted)
        .map(ClusterModel.Broker::id)
        .toList();
  }

  public List<ClusterModel.Partition> partitions(Predicate<ClusterModel.Partition> filter) {
    return model.partitions().stream().filter(filter).toList();
  }

  /** Fails if one of the plan's moves could not end while the brokers stay as they are. */
  public void requireCanEnd(Plan plan) throws CommandException {
    List<Integer> serving = state.serving();
    for (Plan.Move move : plan.moves()) {
      Node leader = Objects.requireNonNull(state.partitions().get(move.partition())).leader();
      List<Integer> down = move.to().stream().filter(id -> !serving.contains(id)).toList();
      if (leader == null || leader.isEmpty()) {
        throw CommandException.failed(
            move.partition()
                + " has no leader to copy from; start a broker that has its records, or see 'tidemark doctor'; no move was started");
      }
      if (!down.isEmpty()) {
        throw CommandException.failed(
            "the move of %s would wait for its replica on broker %s, which is down; start that broker, or name it to 'tidemark broker retire' if it is gone; no move was started"
                .formatted(move.partition(), down.get(0)));
      }
    }
  }
}

package dev.tidemark.matrix;

import static java.util.Comparator.comparing;

import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.testing.Await;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/** The processes of three combined nodes of Tidemark or Kafka, with their default timeouts. */
interface Cluster extends AutoCloseable {
  List<Integer> NODES = List.of(1, 2, 3);

  /** With one partition in each internal topic, a fault can hit the coordinator of all groups. */
  String SHARED_CONFIGS =
      """
      offsets.topic.num.partitions=1
      transaction.state.log.num.partitions=1
      auto.leader.rebalance.enable=false
      log.cleaner.backoff.ms=500
      log.cleaner.dedupe.buffer.size=4000000
      """;

  String bootstrap();

  Admin admin();

  LinkedNetwork links();

  /** Starts the node's process without waiting until it serves. */
  void start(int id) throws Exception;

  /** Sends SIGTERM, and waits for the exit. */
  void stop(int id) throws Exception;

  void kill(int id) throws Exception;

  @Override
  void close();

  /** The replicas of a partition that this node is to lead. */
  static List<Integer> replicasLedBy(int leader) {
    return NODES.stream().sorted(comparing(id -> id != leader)).toList();
  }

  /** The nodes, with the active controller last. */
  default List<Integer> controllerLast() throws Exception {
    int[] active = {-1};
    Await.until(
        "an active controller",
        () -> {
          active[0] = admin().describeMetadataQuorum().quorumInfo().get().leaderId();
          return active[0] > 0;
        });
    return NODES.stream().sorted(comparing(id -> id == active[0])).toList();
  }

  /** Has the node lead partition 0 of these topics, and gives all others their preferred leader. */
  default void lead(int leader, List<String> topics) throws Exception {
    Map<TopicPartition, Optional<NewPartitionReassignment>> orders = new HashMap<>();
    for (String topic : topics) {
      orders.put(
          new TopicPartition(topic, 0),
          Optional.of(new NewPartitionReassignment(replicasLedBy(leader))));
    }
    Await.until(
        "full ISRs, and node %d as the leader of %s".formatted(leader, topics),
        () -> {
          Map<TopicPartition, TopicPartitionInfo> partitions = partitions();
          if (!partitions.keySet().containsAll(orders.keySet())
              || partitions.values().stream().anyMatch(one -> one.isr().size() < NODES.size())) {
            return false;
          }
          if (partitions.values().stream().allMatch(Cluster::hasPreferredLeader)
              && orders.keySet().stream()
                  .allMatch(one -> partitions.get(one).leader().id() == leader)) {
            return true;
          }
          admin().alterPartitionReassignments(orders).all().get();
          admin().electLeaders(ElectionType.PREFERRED, partitions.keySet()).partitions().get();
          return false;
        });
  }

  private static boolean hasPreferredLeader(TopicPartitionInfo partition) {
    return partition.leader() != null
        && partition.leader().id() == partition.replicas().getFirst().id();
  }

  private Map<TopicPartition, TopicPartitionInfo> partitions()
      throws InterruptedException, ExecutionException {
    Set<String> names =
        admin().listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    Map<TopicPartition, TopicPartitionInfo> partitions = new HashMap<>();
    for (var topic : admin().describeTopics(names).allTopicNames().get().values()) {
      topic
          .partitions()
          .forEach(one -> partitions.put(new TopicPartition(topic.name(), one.partition()), one));
    }
    return partitions;
  }
}

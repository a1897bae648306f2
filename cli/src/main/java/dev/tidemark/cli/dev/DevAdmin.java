package dev.tidemark.cli.dev;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** The dashboard actions that go through the controller. Calls block. */
record DevAdmin(int port, Map<String, String> security) {
  private static final String TOUR_TOPIC = "tidemark-tour";
  private static final int TIMEOUT_MS = 15_000;

  /** Makes an in-sync replica the preferred leader, and elects it. */
  void elect(TopicPartition partition, int broker) throws InterruptedException, ExecutionException {
    try (Admin admin = connect()) {
      TopicPartitionInfo state =
          admin.describeTopics(List.of(partition.topic())).allTopicNames().get().values().stream()
              .flatMap(topic -> topic.partitions().stream())
              .filter(one ->
                  one.partition() == partition.partition()
                      && one.isr().stream().anyMatch(node -> node.id() == broker))
              .findAny()
              .orElseThrow(() ->
                  DevActions.rejected(
                      "Broker "
                          + broker
                          + " is not in the ISR of "
                          + partition
                          + ". Let it catch up first."));
      List<Integer> order =
          state.replicas().stream()
              .map(Node::id)
              .sorted(Comparator.comparing(id -> id != broker))
              .toList();
      admin
          .alterPartitionReassignments(
              Map.of(partition, Optional.of(new NewPartitionReassignment(order))))
          .all()
          .get();
      admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).all().get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof ElectionNotNeededException)) {
        throw e;
      }
    }
  }

  void createTourTopic(List<Integer> replicas) throws InterruptedException, ExecutionException {
    try (Admin admin = connect()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(TOUR_TOPIC, Map.of(0, replicas))
                      .configs(Map.of("min.insync.replicas", "2"))))
          .all()
          .get();
    }
  }

  void deleteTourTopic() throws InterruptedException, ExecutionException {
    try (Admin admin = connect()) {
      admin.deleteTopics(List.of(TOUR_TOPIC)).all().get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
        throw e;
      }
    }
  }

  private Admin connect() {
    Map<String, Object> configs = new HashMap<>(security);
    configs.putAll(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "request.timeout.ms",
            TIMEOUT_MS,
            "default.api.timeout.ms",
            TIMEOUT_MS));
    return Admin.create(configs);
  }
}

package dev.tidemark.server.dashboard;

import dev.tidemark.plan.ClusterModel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/** The running reassignments, the largest first. */
record MovesPage(Page<Row> moves, long bytesLeft) {
  /** {@code bytesLeft} is null if no leader has responded. */
  record Row(
      String topic,
      int partition,
      List<Integer> adding,
      List<Integer> removing,
      @Nullable Long bytesLeft) {
    private long knownBytes() {
      return bytesLeft == null ? 0 : bytesLeft;
    }
  }

  static MovesPage of(ClusterLayout layout, BrokerCalls calls, int page) {
    Map<TopicPartition, PartitionRegistration> moving = new HashMap<>();
    Set<Integer> brokers = new HashSet<>();
    var request = new DescribeLogDirsRequestData();
    for (TopicImage topic : layout.image().topics().topicsById().values()) {
      var listed = new DescribableLogDirTopic().setTopic(topic.name());
      topic
          .partitions()
          .forEach((index, state) -> {
            if (state.addingReplicas.length + state.removingReplicas.length > 0) {
              moving.put(new TopicPartition(topic.name(), index), state);
              listed.partitions().add(index);
              brokers.add(state.leader);
              brokers.addAll(Replicas.toList(state.addingReplicas));
            }
          });
      if (!listed.partitions().isEmpty()) {
        request.topics().add(listed);
      }
    }
    Map<Integer, ClusterModel.Broker> sizes =
        calls.ask(
            brokers,
            peer ->
                new ClusterModel.Broker(
                    peer.node().id(),
                    "",
                    ClusterModel.State.ACTIVE,
                    ClusterModel.LogDir.allIn(
                        new DescribeLogDirsResponseData()
                            .setResults(NodesPage.logDirs(peer, request)))));
    List<Row> rows = new ArrayList<>();
    moving.forEach((id, state) -> {
      IntToLongFunction bytes =
          broker -> sizes.containsKey(broker) ? sizes.get(broker).bytesOf(id) : 0;
      long left =
          Arrays.stream(state.addingReplicas)
              .mapToLong(broker ->
                  Math.max(0, bytes.applyAsLong(state.leader) - bytes.applyAsLong(broker)))
              .sum();
      rows.add(
          new Row(
              id.topic(),
              id.partition(),
              Replicas.toList(state.addingReplicas),
              Replicas.toList(state.removingReplicas),
              sizes.containsKey(state.leader) ? left : null));
    });
    rows.sort(
        Comparator.comparingLong(Row::knownBytes)
            .reversed()
            .thenComparing(Row::topic)
            .thenComparingInt(Row::partition));
    return new MovesPage(Page.of(rows, page), rows.stream().mapToLong(Row::knownBytes).sum());
  }
}

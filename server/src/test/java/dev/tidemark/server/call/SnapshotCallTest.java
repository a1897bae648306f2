package dev.tidemark.server.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.group.GroupStatus;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotCallTest {
  @Test
  void returnsAllPagesOrASelectionWithGroups(@TempDir Path directory) throws Exception {
    BrokerProcess broker =
        BrokerProcess.start(
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:0",
                "log.dirs",
                directory.toString(),
                "offsets.topic.num.partitions",
                "1"),
            true);
    Node node = new Node(1, "127.0.0.1", broker.port());
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.port()))) {
      admin.createTopics(List.of(new NewTopic("wide", 1_005, (short) 1))).all().get();
      Await.until(
          "all replicas",
          () ->
              SnapshotCall.fetch(Caller.PLAINTEXT, node).orElseThrow().replicas().size() >= 1_005);
      assertThat(SnapshotCall.fetch(Caller.PLAINTEXT, node).orElseThrow().replicas())
          .extracting(ReplicaStatus::partition)
          .isEqualTo(IntStream.range(0, 1_005).boxed().toList());

      TopicPartition seventh = new TopicPartition("wide", 7);
      admin
          .alterConsumerGroupOffsets("billing", Map.of(seventh, new OffsetAndMetadata(3)))
          .all()
          .get();
      SnapshotQuery query =
          new SnapshotQuery(
              List.of(seventh, seventh, new TopicPartition("absent", 0)), null, 0, true);
      ReplicationSnapshot selected =
          SnapshotCall.fetch(Caller.PLAINTEXT, node, query, 10_000).orElseThrow();
      assertThat(selected.replicas())
          .extracting(ReplicaStatus::topicPartition)
          .containsExactly(seventh);
      assertThat(selected.groups())
          .containsExactly(
              new GroupStatus("billing", "Empty", List.of(new GroupStatus.Offset("wide", 7, 3))));
    } finally {
      broker.stop();
    }
  }
}

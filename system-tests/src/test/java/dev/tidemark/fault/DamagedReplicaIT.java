package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** "When a replica is damaged" of docs/troubleshoot/partitions.md, on three processes. */
@Tag("slow")
@Tag("storage")
class DamagedReplicaIT {
  private static final String TOPIC = "tides";
  private static final int RECORDS = 100;

  @Test
  void aDirectoryThatWasMovedAwayIsCopiedFromTheLeader() throws Exception {
    try (NodeCluster cluster = NodeCluster.start(3)) {
      cluster.admin().createTopics(List.of(new NewTopic(TOPIC, 1, (short) 3))).all().get();
      cluster.awaitInSync(TOPIC);
      Map<String, Object> settings = Map.of("bootstrap.servers", cluster.bootstrap());
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        for (int i = 0; i < RECORDS; i++) {
          producer.send(new ProducerRecord<>(TOPIC, "a-" + i, "")).get();
        }
      }
      NodeUnderTest damaged = cluster.nodes().get(0);

      damaged.stop();
      Path folder = damaged.dataDir().resolve(TOPIC + "-0");
      Files.move(folder, damaged.dataDir().resolveSibling("aside"));
      damaged.start();
      cluster.awaitBrokers();
      cluster.awaitInSync(TOPIC);

      cluster.stopAll();
      assertThat(ReplicaFiles.read(damaged, TOPIC, 0).records()).hasSize(RECORDS);
    }
  }
}

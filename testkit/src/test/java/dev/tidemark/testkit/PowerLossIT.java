package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

@Tidemark
class PowerLossIT {
  @Test
  void aSingleReplicaKeepsItsRecordsThroughAPowerLossUnlessItsTopicOptsOut(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.createTopic("cached", 1, 1, Map.of("flush.messages", "" + Long.MAX_VALUE));
    cluster.createTopic("synced", 1, 1, Map.of());
    producer.send(new ProducerRecord<>("cached", "synced by the stop")).get();
    cluster.stop(1);
    cluster.start(1);
    producer.send(new ProducerRecord<>("cached", "gone")).get();
    producer.send(new ProducerRecord<>("synced", "kept")).get();
    producer.send(new ProducerRecord<>("synced", "journaled")).get();
    cluster.kill(1);
    cluster.start(1); // a process kill loses neither record
    assertThat(cluster.records("cached", 0, 1)).hasSize(2);

    producer.send(new ProducerRecord<>("synced", "kept too")).get();
    producer.send(new ProducerRecord<>("synced", "journaled too")).get();
    cluster.losePower(1);
    cluster.start(1);
    assertThat(cluster.records("cached", 0, 1))
        .extracting(StoredRecord::value)
        .containsExactly("synced by the stop");
    assertThat(cluster.records("synced", 0, 1))
        .extracting(StoredRecord::value)
        .containsExactly("kept", "journaled", "kept too", "journaled too");
  }
}

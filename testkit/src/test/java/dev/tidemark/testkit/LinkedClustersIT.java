package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class LinkedClustersIT {
  private static void write(TidemarkCluster cluster, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            cluster.clientProps(), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", value)).get();
    }
  }

  @Test
  void aClusterFollowsASecuredOneThroughAFailoverAndTakesOver() throws Exception {
    try (TidemarkCluster east = TidemarkCluster.builder().secure().topic("orders", 1).start();
        TidemarkCluster west = TidemarkCluster.builder().brokers(3).following(east).start()) {
      write(east, "a");
      west.kill(
          west.await(
                  "orders",
                  0,
                  state ->
                      state.isWhole()
                          && state.isCommitted()
                          && state.replica(state.leader()).highWatermark() == 1)
              .leader());
      write(east, "b");
      assertThat(west.awaitRecords("orders", 0, records -> records.size() == 2))
          .isEqualTo(east.committedRecords("orders", 0));
      assertThatThrownBy(() -> write(west, "early")).hasMessageContaining("is a mirror");

      east.kill(1);
      west.promote("orders");
      write(west, "c");

      assertThat(west.committedRecords("orders", 0))
          .extracting(StoredRecord::value)
          .containsExactly("a", "b", "c");
      assertThatThrownBy(() -> west.promote("orders")).hasMessageContaining("not a mirror");
    }
  }
}

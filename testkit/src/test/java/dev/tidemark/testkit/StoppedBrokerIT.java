package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3, topics = "orders", settings = "min.insync.replicas=3")
class StoppedBrokerIT {
  @BeforeAll
  static void stopOne(TidemarkCluster cluster) {
    cluster.stop(3);
    cluster.await("orders", 0, state -> state.inSync().size() == 2);
  }

  @Test
  void theConfiguredMinIsrApplies(TidemarkCluster cluster) {
    try (var producer =
        Clients.producer(
            cluster, Map.of("acks", "all", "retries", 0, "enable.idempotence", false))) {
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("orders", "x")).get())
          .hasCauseInstanceOf(NotEnoughReplicasException.class);
    }
  }

  @Test
  void creatingATopicWaitsOnlyForRunningBrokers(TidemarkCluster cluster) {
    cluster.createTopic("z", 1, 3, Map.of());

    assertThat(cluster.state("z", 0).inSync()).containsExactlyInAnyOrder(1, 2);
  }

  @Test
  void theReasonForATimeoutNamesWhatIsMissing(TidemarkCluster cluster) {
    assertThat(cluster.describe("ordrs", 0)).contains("no such topic", "orders");
    assertThat(cluster.describe("orders", 1)).contains("no such partition");
    assertThat(cluster.describe("orders", 0)).contains("brokers [3] are down");
  }
}

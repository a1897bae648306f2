package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3)
class CreateTopicIT {
  @Test
  void everyReplicaExistsWhenItReturns(TidemarkCluster cluster) {
    for (int round = 0; round < 100; round++) {
      cluster.createTopic("topic-" + round, 1, 3, Map.of());
      assertThat(cluster.state("topic-" + round, 0).replicas()).hasSize(3);
    }
  }
}

package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs with the newest clients, which have both protocols. */
@Tidemark(
    topics = "orders",
    settings = {
      "group.consumer.min.heartbeat.interval.ms=50",
      "group.consumer.heartbeat.interval.ms=50"
    })
class RebalanceIT {
  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aMemberStaysThroughAForcedRebalance(String protocol, TidemarkCluster cluster) {
    Map<String, Object> settings =
        new HashMap<>(Map.of("group.id", protocol, "group.protocol", protocol));
    if (protocol.equals("classic")) {
      settings.put("heartbeat.interval.ms", 50);
    }
    ConsumerGroup group = cluster.group(protocol);
    assertThatThrownBy(group::rebalance).hasMessageContaining("let a consumer subscribe");
    try (var consumer = Clients.consumer(cluster, settings)) {
      consumer.subscribe(List.of("orders"));
      Clients.pollUntil(consumer, () -> !consumer.assignment().isEmpty());
      GroupState before = group.await(state -> state.isStable(1));
      int generation = consumer.groupMetadata().generationId();

      group.rebalance();
      Clients.pollUntil(
          consumer,
          () ->
              consumer.groupMetadata().generationId() > generation && group.state().equals(before));
    }
  }
}

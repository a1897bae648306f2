package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("links")
class RebalancingGroupTest {
  @TempDir Path dir;

  @Test
  void aWaveWaitsForTheRebalanceThatItsLeavingMemberHasCaused() throws Exception {
    LinkedNode node = new LinkedNode(dir);
    try {
      node.create("moves", Map.of());
      node.create("stays", Map.of());
      node.commit("g", "moves", 0);
      try (var staying = node.join("g", "stays")) {
        joinAndLeave(node, staying);
        AtomicInteger descriptions = new AtomicInteger();
        Admin source =
            (Admin)
                Proxy.newProxyInstance(
                    Admin.class.getClassLoader(),
                    new Class<?>[] {Admin.class},
                    (proxy, method, args) -> {
                      // The group stays in its rebalance until the command asks again.
                      if (method.getName().equals("describeConsumerGroups")
                          && descriptions.incrementAndGet() > 1) {
                        staying.poll(Duration.ofMillis(100));
                      }
                      return method.invoke(node.admin, args);
                    });
        Site site = new Site("the source", source, null);

        var wave = List.copyOf(site.topics(List.of("moves")).values());
        var offsets = TopicsCommand.requireIdleGroups(site, "g", wave, false);

        assertThat(offsets).hasSize(1);
        assertThat(descriptions).hasValueGreaterThan(1);
      }
    } finally {
      node.close();
    }
  }

  private static void joinAndLeave(LinkedNode node, KafkaConsumer<?, ?> staying) throws Exception {
    try (var member =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", node.servers, "group.id", "g", "enable.auto.commit", "false"),
            new StringDeserializer(),
            new StringDeserializer())) {
      member.subscribe(List.of("moves"));
      Await.until(
          "the assignment",
          () -> {
            member.poll(Duration.ofMillis(50));
            staying.poll(Duration.ofMillis(50));
            return !member.assignment().isEmpty() && !staying.assignment().isEmpty();
          });
    }
  }
}

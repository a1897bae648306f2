package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.MoveKeys;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The throttle that commands and healing put on moves. */
class MoveThrottleTest {
  private static final String VALUE = "x".repeat(100_000);

  private static ClusterDriver throttled(long bytesPerSecond, String... topics) throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    for (String topic : topics) {
      cluster.create(topic, List.of(1, 3), "min.insync.replicas", "1");
      write(cluster, topic, 50);
    }
    setRate(cluster, String.valueOf(bytesPerSecond));
    return cluster;
  }

  private static void write(ClusterDriver cluster, String topic, int records) {
    write(cluster, topic, records, VALUE);
  }

  private static void write(ClusterDriver cluster, String topic, int records, String value) {
    for (int i = 0; i < records; i++) {
      assertThat(cluster.produceAll(1, topic, value)).isEqualTo(Errors.NONE);
    }
  }

  private static void setRate(ClusterDriver cluster, String rate) {
    assertThat(cluster.configure(ConfigResource.Type.BROKER, "", MoveKeys.THROTTLED_RATE, rate))
        .isEqualTo(Errors.NONE);
  }

  private static boolean hasThrottle(ClusterDriver cluster) {
    return MoveKeys.hasThrottle(cluster.broker(1).insight().committed());
  }

  @Test
  void movesShareTheRateAndEndOneAfterAnotherAndTheThrottleThenGoes() throws IOException {
    ClusterDriver cluster = throttled(500_000, "a", "b");
    cluster.reassign("a", List.of(1, 2));
    cluster.reassign("b", List.of(1, 2));
    cluster.runForMs(15_000);
    assertThat(cluster.isr("a")).contains(2);
    assertThat(cluster.endOffset(2, "b")).isBetween(20L, 40L);
    assertThat(hasThrottle(cluster)).isTrue();
    cluster.runForMs(5_000);
    assertThat(cluster.isr("b")).contains(2);
    cluster.await(() -> !hasThrottle(cluster));
  }

  @Test
  void anIdleReplicaOnTheSameConnectionDoesNotSlowAMove() throws IOException {
    ClusterDriver cluster = throttled(10_000_000, "a");
    cluster.create("idle", List.of(1, 2));
    cluster.reassign("a", List.of(1, 2));
    cluster.runForMs(1_200);
    assertThat(cluster.isr("a")).contains(2);
  }

  @Test
  void aMoveEndsAlthoughProducersAreFasterThanTheThrottle() throws IOException {
    ClusterDriver cluster = throttled(500_000, "a");
    cluster.reassign("a", List.of(1, 2));
    for (int second = 0; second < 14; second++) {
      write(cluster, "a", 15);
      cluster.runForMs(1_000);
      if (second == 4) {
        assertThat(cluster.isr("a")).doesNotContain(2);
      }
    }
    assertThat(cluster.isr("a")).contains(2);
  }

  @Test
  void aReturningReplicaIsNotThrottledAndANewRateAppliesAtOnce() throws IOException {
    ClusterDriver cluster = throttled(1, "a");
    cluster.reassign("a", List.of(1, 2, 3));
    cluster.broker(3).kill();
    cluster.await(() -> !cluster.isr("a").contains(3));
    write(cluster, "a", 50);
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr("a").contains(3));
    assertThat(cluster.isr("a")).doesNotContain(2);

    setRate(cluster, null);
    cluster.runForMs(3_000);
    assertThat(cluster.isr("a")).contains(2);
  }

  @Test
  void smallReplicasDoNotWaitForALargeOne() throws IOException {
    ClusterDriver cluster = throttled(500_000, "large");
    write(cluster, "large", 100);
    cluster.create("small", List.of(1, 3));
    write(cluster, "small", 15);
    cluster.create("empty", List.of(1, 3));
    List.of("large", "small", "empty").forEach(topic -> cluster.reassign(topic, List.of(1, 2)));
    cluster.runForMs(10_000);
    assertThat(cluster.isr("empty")).contains(2);
    assertThat(cluster.isr("small")).contains(2);
    assertThat(cluster.isr("large")).doesNotContain(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "1000000"})
  void busyReplicasMoveWithoutBurstsInTheTimeThatTheirFirstBacklogTakes(String flushMessages)
      throws IOException {
    List<String> topics = List.of("a", "b", "c");
    String value = "x".repeat(10_000);
    ClusterDriver cluster = new ClusterDriver(1, 2, Map.of("replica.fetch.max.bytes", "105000"));
    for (String topic : topics) {
      cluster.create(topic, List.of(1), "flush.messages", flushMessages);
      write(cluster, topic, 50, value);
    }
    setRate(cluster, "50000");
    topics.forEach(topic -> cluster.reassign(topic, List.of(1, 2)));
    cluster.runForMs(1_000);

    long copied = 0;
    for (int second = 0; second < 36; second++) {
      topics.forEach(topic -> write(cluster, topic, 8, value));
      cluster.runForMs(1_000);
      long total = topics.stream().mapToLong(topic -> cluster.endOffset(2, topic)).sum();
      assertThat(total - copied).as("second %d", second).isLessThan(80);
      copied = total;
    }
    assertThat(topics).allMatch(topic -> cluster.isr(topic).contains(2));
  }
}

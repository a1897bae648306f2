package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker 2 gets new replicas over a network that is much faster than its disk. */
class CatchUpOnSlowDiskTest {
  private static final int STEP_BYTES = 10_000;
  private static final int BACKLOG_STEPS = 600;
  private static final int MS_PER_STEP = 50;
  private static final List<Integer> BOTH = List.of(1, 2);

  private ClusterDriver cluster;
  private long largestSyncBytes;

  private void start(List<String> topics) throws IOException {
    String step = String.valueOf(STEP_BYTES);
    cluster =
        new ClusterDriver(
            1,
            2,
            Map.of(
                "tidemark.log.writeback.bytes",
                step,
                "replica.fetch.max.bytes",
                step,
                "log.flush.interval.messages",
                ClusterDriver.UNSYNCED));
    cluster.create("live", BOTH);
    for (String topic : topics) {
      cluster.create(topic, List.of(1));
      for (int i = 0; i < BACKLOG_STEPS / topics.size(); i++) {
        timeWriteMs(topic);
      }
    }
    cluster
        .faults(2)
        .syncCost(bytes -> {
          largestSyncBytes = Math.max(largestSyncBytes, bytes);
          cluster.cluster().scheduler.spend(bytes * MS_PER_STEP * 1_000_000 / STEP_BYTES);
        });
  }

  private long timeWriteMs(String topic) {
    long startMs = cluster.nowMs();
    assertThat(cluster.produceAll(1, topic, "x".repeat(STEP_BYTES))).isEqualTo(Errors.NONE);
    return cluster.nowMs() - startMs;
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a b c"})
  void theBacklogIsSyncedInSmallPartsAtTheRateOfTheDisk(String names) throws IOException {
    List<String> topics = List.of(names.split(" "));
    start(topics);
    topics.forEach(topic -> cluster.reassign(topic, BOTH));

    cluster.runForMs(3 * BACKLOG_STEPS * MS_PER_STEP / 2);
    assertThat(largestSyncBytes).isLessThan(10 * STEP_BYTES);
    assertThat(topics).map(cluster::isr).containsOnly(BOTH);
  }

  @Test
  void anInSyncReplicaNeverWaitsForTheDisk() throws IOException {
    start(List.of("a"));
    cluster.reassign("a", BOTH);
    cluster.runForMs(2_000);

    for (int i = 0; i < 100; i++) {
      assertThat(timeWriteMs("live")).isLessThan(MS_PER_STEP);
    }
  }

  @Test
  void aReplicaGainsOnProducersHoweverLongASyncTakes() throws IOException {
    start(List.of("a"));
    cluster.faults(2).syncCost(bytes -> cluster.cluster().scheduler.spend(200_000_000));
    cluster.reassign("a", BOTH);

    for (int i = 0; i < 2 * BACKLOG_STEPS; i++) {
      timeWriteMs("a");
      cluster.runForMs(20);
    }
    assertThat(cluster.isr("a")).isEqualTo(BOTH);
  }
}

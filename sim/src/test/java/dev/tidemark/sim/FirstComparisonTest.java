package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker paces its first comparisons, unless a follower waits for them. */
class FirstComparisonTest {
  private static final int BATCHES = 18_000;
  private static final long INTERVAL_MS = 200_000;

  private final ClusterDriver cluster;

  FirstComparisonTest() throws IOException {
    cluster =
        new ClusterDriver(
            1, 2, Map.of("tidemark.replica.compare.interval.ms", Long.toString(INTERVAL_MS)));
    cluster.create("a", List.of(1, 2), "min.insync.replicas", "2");
  }

  private void write() {
    for (int i = 0; i < BATCHES; i++) {
      assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);
    }
  }

  /** Returns the time at which the follower's whole log was verified. */
  private long awaitVerifiedMs() {
    long deadlineMs = cluster.nowMs() + 2 * INTERVAL_MS;
    while (cluster.broker(2).insight().replica("a", 0).marks().verifiedOffset()
        < cluster.endOffset(1, "a")) {
      assertThat(cluster.nowMs()).isLessThan(deadlineMs);
      cluster.runForMs(10);
    }
    return cluster.nowMs();
  }

  @Test
  void theFirstOneIsSlowerThanTheSecond() {
    write();
    long firstMs = awaitVerifiedMs();
    write();
    long secondMs = awaitVerifiedMs();

    // The leader rests for as long as the scan took before it confirms the match.
    assertThat(firstMs + INTERVAL_MS - secondMs).isBetween(500L, 2_000L);
  }

  @Test
  void aJoiningFollowerIsComparedAtFullSpeed() throws IOException {
    write();
    cluster.broker(2).kill();
    cluster.await(() -> cluster.isr("a").size() == 1);
    cluster.broker(2).start();
    cluster.await(() -> cluster.isUnfenced(2) && cluster.follows(2, "a", 1));
    assertThat(cluster.state("a").elr).containsExactly(2);
    long caughtUpMs = cluster.nowMs();

    assertThat(awaitVerifiedMs() - caughtUpMs).isLessThan(250);
  }
}

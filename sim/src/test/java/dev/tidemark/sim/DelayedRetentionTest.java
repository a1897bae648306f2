package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** After restoring an old backup, an operator needs time to raise the retention. */
class DelayedRetentionTest {
  @Test
  void retentionWaitsForTheInitialTaskDelay() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(
            1,
            3,
            Map.of(
                "log.initial.task.delay.ms", "60000", "log.retention.check.interval.ms", "1000"));
    cluster.create("t", List.of(1, 2, 3), "retention.ms", "1000");
    cluster.awaitResult(cluster.produce(1, "t", -1, 5_000, "old"));

    cluster.runForMs(50_000);
    assertThat(cluster.leader(1, "t").log().logStartOffset()).isZero();
    cluster.runForMs(15_000);
    assertThat(cluster.leader(1, "t").log().logStartOffset()).isOne();
  }
}

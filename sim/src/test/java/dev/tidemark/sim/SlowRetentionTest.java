package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirWork;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A disk that completes one operation after another is slow, and does not hang. */
class SlowRetentionTest {
  private static final String TOPIC = "t";
  private static final int SEGMENTS = 100;
  private static final long ACCESS_MS = 200;

  @Test
  void deletingManySegmentsFromASlowDiskDoesNotFailItsLogDirectory() throws IOException {
    ClusterDriver cluster =
        new ClusterDriver(1, 1, Map.of("log.retention.check.interval.ms", "1000"));
    cluster.create(TOPIC, List.of(1), "internal.segment.bytes", "1024", "retention.ms", "-1");
    for (int i = 0; i < SEGMENTS; i++) {
      assertThat(cluster.awaitResult(cluster.produce(1, TOPIC, -1, 5_000, "v".repeat(600))))
          .isEqualTo(Errors.NONE);
    }
    cluster.delayEachAccess(1, TOPIC, ACCESS_MS);

    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "retention.bytes", "1024");
    cluster.runForMs(2 * LogDirWork.IO_TIMEOUT_MS);

    assertThat(cluster.broker(1).failures()).isEmpty();
    assertThat(cluster.leader(1, TOPIC).log().logStartOffset()).isGreaterThan(SEGMENTS / 2);
  }
}

package dev.tidemark.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class LatencyTest {
  @Test
  void aPauseIsAsLongAsItsSlowestWrite() {
    double[] latenciesMs = {21, 70, 30, 20, 1, 90};

    assertThat(Latency.pauses(latenciesMs, Instant.ofEpochSecond(1)))
        .containsExactly("70 ms at 1970-01-01T00:00:00.988Z", "90 ms at 1970-01-01T00:00:00.998Z");
  }
}

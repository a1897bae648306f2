package dev.tidemark.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.bench.rig.StealLog;
import dev.tidemark.bench.workload.Latency.Pause;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class LatencyTest {
  private static final Instant END = Instant.ofEpochSecond(1);

  @Test
  void aPauseIsAsLongAsItsSlowestWrite() {
    StealLog steal = new StealLog();
    steal.add(END, 5);

    assertThat(Latency.pauses(new double[] {21, 70, 30, 20, 1, 90}, END, steal))
        .containsExactly(
            new Pause(END.minusMillis(12), 70, 0), new Pause(END.minusMillis(2), 90, 0));
  }

  @Test
  void aPauseHasTheStealTimeBetweenTheReadingsAroundIt() {
    StealLog steal = new StealLog();
    steal.add(END.minusMillis(100), 1);
    steal.add(END.minusMillis(50), 2);
    steal.add(END, 2.01);
    steal.add(END.plusMillis(50), 2.03);
    steal.add(END.plusMillis(100), 3);

    assertThat(Latency.pauses(new double[] {25}, END, steal))
        .containsExactly(new Pause(END.minusMillis(2), 25, 30));
  }
}

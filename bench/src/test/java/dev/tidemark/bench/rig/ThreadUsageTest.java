package dev.tidemark.bench.rig;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.bench.rig.ThreadUsage.Reading;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ThreadUsageTest {
  @Test
  void sharesLeaveOutTheJitButCountThreadsThatHaveEnded() {
    ThreadUsage before =
        new ThreadUsage(
            5, Map.of("1", new Reading("shard-0", 4), "2", new Reading("background-0", 1)));
    ThreadUsage after =
        new ThreadUsage(
            25,
            Map.of(
                "1", new Reading("shard-0", 9),
                "3", new Reading("background-1", 2),
                "4", new Reading("background-2", 1),
                "5", new Reading("C2 CompilerThre", 10)));

    assertThat(after.since(before).shares()).isEqualTo(Map.of("shard-0", 0.5, "background", 0.2));
  }
}

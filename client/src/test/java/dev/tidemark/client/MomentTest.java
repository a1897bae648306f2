package dev.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class MomentTest {
  @Test
  void neitherASuspendNorAClockStepMakesAReadPointYounger() {
    Moment requested = new Moment(0, 0);
    assertThat(new Moment(1, 3_600_000).since(requested)).hasHours(1);
    assertThat(new Moment(2_000_000_000, -3_600_000).since(requested))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(2));
    assertThat(requested.since(requested)).as("the same tick does not prove 'after'").isPositive();
  }
}

package dev.tidemark.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.bench.load.Applications.Events;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplicationsTest {
  @Test
  void thePauseIsThatOfTheSlowestClientWithinThePeriod() {
    List<List<Long>> clients = List.of(List.of(0L, 110L, 150L, 190L), List.of(120L, 185L, 900L));

    assertThat(Events.longestPauseMs(clients, 100, 200)).isEqualTo(65);
  }

  @Test
  void aClientThatNeverResumesPausesUntilTheEnd() {
    assertThat(Events.longestPauseMs(List.of(List.of(90L, 101L)), 100, 200)).isEqualTo(99);
  }
}

package dev.tidemark.sim.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The violations that can be derived from leaders' responses. */
class LeaderObservationTest {
  @Test
  void successiveLeadersAreValidEvenIfTheirResponsesOverlap() {
    assertThat(
            LeaderObservation.violations(
                List.of(
                    new LeaderObservation(1, 5, 10, 0, 3),
                    new LeaderObservation(1, 5, 10, 3, 8), // may have been sent at 4
                    new LeaderObservation(2, 6, 11, 2, 7), // and this one at 6
                    new LeaderObservation(2, 6, 12, 8, 9))))
        .isEmpty();
  }

  @Test
  void twoNodesInOneEpochAreTwoLeaders() {
    assertThat(
            LeaderObservation.violations(
                List.of(
                    new LeaderObservation(1, 5, 10, 0, 3), new LeaderObservation(2, 5, 10, 4, 8))))
        .singleElement()
        .asString()
        .contains("one epoch");
  }

  @Test
  void anOldLeaderThatRespondsAfterANewOneIsAViolation() {
    assertThat(
            LeaderObservation.violations(
                List.of(
                    new LeaderObservation(1, 5, 10, 0, 3),
                    new LeaderObservation(2, 6, 10, 2, 7),
                    new LeaderObservation(1, 5, 10, 8, 9))))
        .singleElement()
        .asString()
        .contains("an old leader");
  }

  @Test
  void aDecreasingEndOffsetIsDetected() {
    assertThat(
            LeaderObservation.violations(
                List.of(
                    new LeaderObservation(1, 5, 10, 0, 3), new LeaderObservation(2, 6, 9, 4, 7))))
        .singleElement()
        .asString()
        .contains("end offset decreased");
  }

  @Test
  void aResponseWithoutAnEndOffsetStillCountsAsLeading() {
    LeaderObservation newer = new LeaderObservation(2, 6, 10, 2, 7);

    assertThat(
            LeaderObservation.violations(
                List.of(newer, new LeaderObservation(2, 6, LeaderObservation.NO_END, 8, 9))))
        .isEmpty();
    assertThat(
            LeaderObservation.violations(
                List.of(newer, new LeaderObservation(1, 5, LeaderObservation.NO_END, 8, 9))))
        .singleElement()
        .asString()
        .contains("an old leader responded");
  }
}

package dev.tidemark.controller.election;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeaderChoiceTest {
  private static final List<Integer> REPLICAS = List.of(3, 1, 2);

  private static LeaderChoice choose(
      List<Integer> isr,
      List<Integer> elr,
      List<Integer> lastKnown,
      boolean any,
      Integer... alive) {
    return LeaderChoice.of(
        REPLICAS,
        isr,
        elr,
        new LogComparison(REPLICAS, lastKnown, replica -> null),
        any,
        Set.of(alive)::contains);
  }

  @Test
  void the_first_in_sync_replica_leads() {
    assertThat(choose(List.of(1, 2), List.of(), List.of(), true, 1, 2, 3))
        .isEqualTo(new LeaderChoice(1, false));
  }

  @Test
  void without_an_isr_the_first_eligible_replica_leads() {
    assertThat(choose(List.of(1), List.of(2), List.of(3), true, 2, 3))
        .isEqualTo(new LeaderChoice(2, false));
  }

  @Test
  void the_last_leader_is_not_electable_for_that_reason_alone() {
    assertThat(choose(List.of(), List.of(), List.of(2), false, 2, 3)).isEqualTo(LeaderChoice.NONE);
    assertThat(choose(List.of(), List.of(1), List.of(2), false, 2, 3)).isEqualTo(LeaderChoice.NONE);
    assertThat(choose(List.of(1), List.of(), List.of(2), false, 2, 3)).isEqualTo(LeaderChoice.NONE);
  }

  @Test
  void other_replicas_lead_only_in_an_unclean_election() {
    assertThat(choose(List.of(1), List.of(), List.of(), false, 2, 3)).isEqualTo(LeaderChoice.NONE);
    assertThat(choose(List.of(1), List.of(), List.of(), true, 2, 3))
        .isEqualTo(new LeaderChoice(3, true));
  }

  @Test
  void a_broker_that_is_no_longer_a_replica_does_not_lead() {
    assertThat(choose(List.of(), List.of(), List.of(9), false, 9)).isEqualTo(LeaderChoice.NONE);
  }
}

package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The session is longer than any wait of the testkit, so real time cannot make this pass. */
@Tidemark(brokers = 3, topics = "orders", settings = "broker.session.timeout.ms=70000")
class ControlPlaneTimeIT {
  @Test
  void aFrozenBrokerIsFencedWhenItsSessionHasPassedAndNoOtherIs(TidemarkCluster cluster) {
    PartitionState before = cluster.await("orders", 0, PartitionState::isWhole);
    cluster.freeze(before.leader());

    cluster.time().advanceControlPlane(Duration.ofSeconds(71));

    PartitionState after =
        cluster.await(
            "orders", 0, state -> state.leader() > 0 && state.leader() != before.leader());
    assertThat(after.inSync()).hasSize(2).doesNotContain(before.leader());
    assertThat(after.leaderEpoch()).isEqualTo(before.leaderEpoch() + 1);
    cluster.wake(before.leader());
    assertThat(cluster.await("orders", 0, PartitionState::isWhole).leader())
        .isEqualTo(after.leader());
  }

  @Test
  void tooLargeAnAdvanceIsRejected(TidemarkCluster cluster) {
    assertThatThrownBy(() -> cluster.time().advanceControlPlane(Duration.ofDays(1)))
        .hasMessageContaining("broker.session.timeout.ms");
  }
}

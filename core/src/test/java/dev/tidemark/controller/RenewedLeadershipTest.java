package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.RenewedLeadership;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class RenewedLeadershipTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);

  private AlterPartitionResponseData.PartitionData renew(String topic) {
    return cluster.propose(1, topic, RenewedLeadership.mark(cluster.proposal(topic, 1)));
  }

  @Test
  void a_single_replica_keeps_leading_in_a_new_epoch() {
    cluster.create("t", 1);
    int before = cluster.partition("t").leaderEpoch;

    AlterPartitionResponseData.PartitionData renewed = renew("t");

    assertThat(renewed.errorCode()).isZero();
    assertThat(renewed.leaderEpoch()).isEqualTo(before + 1);
    assertThat(cluster.partition("t").leaderEpoch).isEqualTo(before + 1);
    assertThat(cluster.partition("t").leader).isEqualTo(1);
    assertThat(cluster.isr("t")).containsExactly(1);
  }

  @Test
  void another_in_sync_replica_takes_over_if_there_is_one() {
    cluster.create("t", 1, 2, 3);

    assertThat(renew("t").errorCode()).isZero();
    assertThat(cluster.isr("t")).containsExactly(2, 3);
    cluster.sendHeartbeat(1);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  private AlterPartitionRequestData.PartitionData withdrawal() {
    return RenewedLeadership.mark(cluster.proposal("t"));
  }

  @Test
  void a_replica_that_has_lost_its_records_is_neither_in_sync_nor_eligible() {
    cluster.create("t", 1, 2);

    assertThat(cluster.propose(2, "t", withdrawal()).errorCode()).isZero();

    assertThat(cluster.isr("t")).containsExactly(1);
    assertThat(cluster.partition("t").elr).isEmpty();
  }

  @Test
  void a_late_withdrawal_does_not_affect_a_repaired_replica() {
    cluster.create("t", 1, 2, 3);
    var late = withdrawal();
    cluster.setIsr("t", 1, 3);
    cluster.setIsr("t", 1, 2, 3);

    assertThat(cluster.propose(2, "t", late).errorCode())
        .isEqualTo(Errors.INVALID_UPDATE_VERSION.code());
    assertThat(cluster.isr("t")).containsExactly(1, 2, 3);
  }

  @Test
  void when_the_last_replica_withdraws_the_best_log_leads() {
    cluster.create("t", 1, 2);
    assertThat(cluster.propose(2, "t", withdrawal()).errorCode()).isZero();
    assertThat(cluster.propose(1, "t", withdrawal()).errorCode()).isZero();

    cluster.report(1, "t", 1);
    cluster.report(2, "t", 2);
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void a_single_replica_cannot_withdraw() {
    cluster.create("t", 1);

    assertThat(cluster.propose(1, "t", withdrawal()).errorCode())
        .isEqualTo(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE.code());
    assertThat(cluster.isr("t")).containsExactly(1);
  }
}

package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ElectionAlarmsTest {
  @Test
  void aPartitionIsNotReportedWhileItsElectionMayBeAnOrdinaryOne() {
    ControlledCluster cluster = ControlledCluster.of(3);
    cluster.create("early", 1);
    cluster.create("late", 2);
    cluster.advance(ControlledCluster.SESSION_MS, 2, 3);
    assertThat(cluster.partition("early").hasLeader()).isFalse();

    cluster.advance(10_500, 3); // broker 2 is fenced a second before the check

    assertThat(cluster.partition("late").hasLeader()).isFalse();
    assertThat(cluster.controller.loggedOffline()).singleElement().asString().startsWith("early-0");
    cluster.advance(11_000, 3);
    assertThat(cluster.controller.loggedOffline()).hasSize(2);
  }
}

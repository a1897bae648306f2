package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.election.MetadataDraft;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.controller.liveness.FencingProbes;
import dev.tidemark.env.Probe;
import dev.tidemark.metadata.BrokerControlConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;

class BrokerFencingTest {
  private final ControlledCluster cluster = ControlledCluster.of(3);

  private void completeProbes(BrokerProbe.Outcome outcome) {
    List<ControlledCluster.PendingProbe> asked = List.copyOf(cluster.probes);
    cluster.probes.clear();
    asked.forEach(probed -> probed.whenDone().accept(outcome));
    cluster.data.runAll();
  }

  @Test
  void a_session_timeout_fences_the_broker_and_elects_another_leader() {
    cluster.create("t", 1, 2, 3);

    cluster.advance(ControlledCluster.SESSION_MS - 600, 2, 3);
    assertThat(cluster.broker(1).fenced()).isFalse();
    cluster.advance(1_000, 2, 3);

    assertThat(cluster.broker(1).fenced()).isTrue();
    PartitionRegistration partition = cluster.partition("t");
    assertThat(partition.leader).isEqualTo(2);
    assertThat(partition.leaderEpoch).isEqualTo(1);
    assertThat(cluster.isr("t")).containsExactly(2, 3);
  }

  @Test
  void a_fencing_of_several_batches_replaces_the_leaders_in_the_first() {
    int half = MetadataDraft.MAX_CHANGES / 2;
    List<List<Integer>> assignment = new ArrayList<>(Collections.nCopies(half, List.of(2, 1)));
    assignment.add(List.of(1, 2));
    cluster.create("a", assignment);
    cluster.create("b", assignment);
    cluster.advance(ControlledCluster.SESSION_MS - 1_000, 2, 3);
    cluster.log.hold();
    for (int ms = 0; ms < 1_000 && cluster.log.heldCommits() == 0; ms++) {
      cluster.control.advance(1);
    }

    cluster.log.releaseOne();
    cluster.data.runAll();

    assertThat(cluster.broker(1).fenced()).isFalse();
    assertThat(cluster.partition("a", half).leader).isEqualTo(2);
    assertThat(cluster.partition("b", half).leader).isEqualTo(2);

    cluster.log.releaseAll();
    cluster.data.runAll();
    assertThat(cluster.broker(1).fenced()).isTrue();
    assertThat(cluster.partition("a", half - 1).isr).containsExactly(2);
    assertThat(cluster.partition("b", half - 1).isr).containsExactly(2);
  }

  private void leaveMoreThanABatchWithoutLeader() {
    cluster.setConfig(ConfigResource.Type.BROKER, "", "min.insync.replicas", "1");
    List<List<Integer>> assignment =
        Collections.nCopies(MetadataDraft.MAX_CHANGES / 2 + 1, List.of(1, 2));
    cluster.create("a", assignment);
    cluster.create("b", assignment);
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 1, 3);
    cluster.advance(ControlledCluster.SESSION_MS + 1_000, 3);
    assertThat(cluster.partition("b").hasLeader()).isFalse();
  }

  @Test
  void a_broker_returns_although_it_cannot_lead_more_than_a_batch_of_offline_partitions() {
    leaveMoreThanABatchWithoutLeader();

    cluster.join(2);

    assertThat(cluster.broker(2).fenced()).isFalse();
    assertThat(cluster.partition("b").hasLeader()).isFalse();
    cluster.join(1);
    assertThat(cluster.partition("a").leader).isEqualTo(1);
    assertThat(cluster.partition("b", MetadataDraft.MAX_CHANGES / 2).leader).isEqualTo(1);
  }

  @Test
  void a_config_change_ends_although_it_leaves_more_than_a_batch_of_partitions_offline() {
    leaveMoreThanABatchWithoutLeader();

    assertThat(
            cluster.setConfig(
                ConfigResource.Type.BROKER, "", "unclean.leader.election.enable", "true"))
        .isEqualTo(Errors.NONE);
  }

  @Test
  void a_fencing_that_waits_for_its_commit_is_decided_once() {
    long before = Probe.FENCED_BY_SILENCE.count();
    cluster.log.hold();
    cluster.advance(ControlledCluster.SESSION_MS + 1_000);
    assertThat(Probe.FENCED_BY_SILENCE.count() - before).isOne();

    cluster.log.releaseAll();
    cluster.advance(100);
    assertThat(cluster.broker(1).fenced()).isTrue();
  }

  @Test
  void a_fenced_broker_is_not_unfenced_before_it_has_applied_its_fencing() {
    cluster.create("t", 1, 2, 3);
    long known = cluster.lastOffset();
    cluster.advance(ControlledCluster.SESSION_MS + 500, 2, 3);

    assertThat(cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(known)).isFenced())
        .isTrue();
    assertThat(cluster.sendHeartbeat(1).isFenced()).isFalse();
  }

  @Test
  void a_new_controller_does_not_unfence_a_broker_earlier() {
    cluster.create("t", 1, 2, 3);
    long known = cluster.lastOffset();
    cluster.advance(ControlledCluster.SESSION_MS + 500, 2, 3);
    cluster.failOver();

    assertThat(cluster.roundTrip(cluster.heartbeat(1).setCurrentMetadataOffset(known)).isFenced())
        .isTrue();
    assertThat(cluster.sendHeartbeat(1).isFenced()).isFalse();
  }

  @Test
  void heartbeats_keep_a_broker_unfenced() {
    cluster.advance(5 * ControlledCluster.SESSION_MS, 1, 2, 3);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  /** KAFKA-13173. */
  @Test
  void brokers_that_time_out_together_are_fenced_one_after_the_other() {
    cluster.create("t", 1, 2, 3);
    cluster.create("u", 2, 1, 3);

    cluster.advance(ControlledCluster.SESSION_MS + 500, 3);

    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(cluster.partition("u").leader).isEqualTo(3);
    assertThat(cluster.isr("t")).containsExactly(3);
    assertThat(cluster.partition("t").leaderEpoch).isEqualTo(1);
    assertThat(cluster.partition("t").partitionEpoch).isEqualTo(1);
  }

  /** KAFKA-13173: fencing the first broker elects the second. */
  @Test
  void a_broker_that_was_elected_and_fenced_in_one_decision_loses_the_leadership() {
    cluster.create("t", 1, 2, 3);
    cluster.setIsr("t", 1);
    assertThat(cluster.elr("t")).containsExactly(2, 3);

    cluster.advance(ControlledCluster.SESSION_MS + 500, 3);

    assertThat(cluster.partition("t").leader).isEqualTo(3);
    assertThat(cluster.isr("t")).containsExactly(3);
    assertThat(cluster.elr("t")).containsExactly(1, 2);
  }

  @Test
  void a_broken_connection_alone_does_not_fence_a_broker() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.UNCLEAR);
    cluster.control.advance(1_000);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void a_heartbeat_during_the_probe_invalidates_its_refused_connections() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.REFUSED);
    cluster.sendHeartbeat(1);
    cluster.control.advance(FencingProbes.BACKOFF_MS);
    completeProbes(BrokerProbe.Outcome.REFUSED);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void two_refused_connections_fence_a_broker_at_once() {
    cluster.create("t", 1, 2, 3);

    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.REFUSED);
    assertThat(cluster.broker(1).fenced()).isFalse();
    cluster.control.advance(FencingProbes.BACKOFF_MS);
    completeProbes(BrokerProbe.Outcome.REFUSED);

    assertThat(cluster.broker(1).fenced()).isTrue();
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void a_broker_is_fenced_although_its_listener_closed_after_its_connections() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.UNCLEAR);
    for (int i = 0; i < 2; i++) {
      assertThat(cluster.broker(1).fenced()).isFalse();
      cluster.control.advance(FencingProbes.BACKOFF_MS);
      completeProbes(BrokerProbe.Outcome.REFUSED);
    }

    assertThat(cluster.broker(1).fenced()).isTrue();
  }

  @Test
  void a_single_refused_connection_does_not_fence_a_broker() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.REFUSED);
    cluster.control.advance(FencingProbes.BACKOFF_MS);
    completeProbes(BrokerProbe.Outcome.UNCLEAR);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void a_probe_of_an_old_incarnation_does_not_affect_the_new_one() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));
    completeProbes(BrokerProbe.Outcome.REFUSED);
    cluster.join(1);
    cluster.control.advance(FencingProbes.BACKOFF_MS);
    completeProbes(BrokerProbe.Outcome.REFUSED);

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void a_lost_connection_of_an_old_incarnation_starts_no_probe() {
    cluster.controller.onConnectionLost(1, cluster.epochs.get(1) - 1);

    assertThat(cluster.probes).isEmpty();
  }

  @Test
  void no_probe_is_sent_where_a_refused_connection_proves_nothing() {
    cluster.failOver(new BrokerControlConfig("", 9_000, 9_000, false, false, 1_000, false));
    cluster.probes.clear();

    cluster.controller.onConnectionLost(1, cluster.epochs.get(1));

    assertThat(cluster.probes).isEmpty();
  }

  @Test
  void a_new_controller_probes_all_brokers_and_otherwise_waits_a_full_session() {
    cluster.create("t", 1, 2, 3);
    cluster.control.advance(ControlledCluster.SESSION_MS - 1_000);
    cluster.failOver();

    assertThat(cluster.probes)
        .extracting(ControlledCluster.PendingProbe::brokerId)
        .containsExactly(1, 2, 3);
    cluster.probes.clear();
    cluster.advance(ControlledCluster.SESSION_MS - 1_000, 2, 3);
    assertThat(cluster.broker(1).fenced()).isFalse();
    cluster.advance(1_500, 2, 3);
    assertThat(cluster.broker(1).fenced()).isTrue();
    assertThat(cluster.partition("t").leader).isEqualTo(2);
  }

  @Test
  void a_queued_heartbeat_counts_from_its_arrival() {
    cluster.advance(ControlledCluster.SESSION_MS - 500, 2, 3);
    cluster.log.hold();
    cluster.controller.unregisterBroker(3, new CapturedReply<>());
    cluster.send(cluster.heartbeat(1));
    cluster.control.advance(1_000);
    while (cluster.log.heldCommits() > 0) {
      cluster.log.releaseOne();
    }
    cluster.data.runAll();

    assertThat(cluster.broker(1).fenced()).isFalse();
  }

  @Test
  void fencing_a_broker_with_many_partitions_takes_several_batches() {
    List<List<Integer>> half = java.util.Collections.nCopies(6_000, List.of(1, 2));
    cluster.create("t", half);
    cluster.create("u", half);

    cluster.advance(ControlledCluster.SESSION_MS + 500, 2, 3);

    assertThat(cluster.broker(1).fenced()).isTrue();
    assertThat(cluster.partition("t", 5_999).leader).isEqualTo(2);
    assertThat(cluster.partition("u", 5_999).leader).isEqualTo(2);
    assertThat(cluster.partition("u", 0).leader).isEqualTo(2);
    assertThat(cluster.log.batches)
        .allSatisfy(batch -> assertThat(batch.records().size()).isLessThanOrEqualTo(20_000));
  }
}

package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Test;

@Tidemark(
    brokers = 3,
    topics = {"orders", "other"},
    scope = Tidemark.Scope.METHOD)
class ReplicationHoldsIT {
  private static final Duration TOO_LONG = Duration.ofMinutes(1);

  @Test
  void underAHeldHighWatermarkAllReplicasGetRecordsAndNoneIsCommitted(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.elect("other", 0, cluster.awaitLeader("orders", 0)); // so that they share their fetches
    producer.send(new ProducerRecord<>("orders", "before")).get();
    Future<RecordMetadata> waiting;
    try (Fault held = cluster.replication().holdHighWatermark("orders", 0);
        var quick = Clients.producer(cluster, Map.of("acks", "1"))) {
      for (int i = 0; i < 3; i++) {
        quick.send(new ProducerRecord<>("orders", "held")).get();
        cluster.await("orders", 0, PartitionState::isCopiedButUncommitted);
      }
      producer.send(new ProducerRecord<>("other", "goes on")).get();
      waiting = producer.send(new ProducerRecord<>("orders", "waits"));
      cluster.await(
          "orders", 0, now -> now.replicas().stream().allMatch(one -> one.logEndOffset() == 5));
      assertThat(held.times()).isPositive();
      assertThat(cluster.state("orders", 0)).hasHighWatermark(1).hasLogEndOffset(2, 5);
      assertThat(waiting).isNotDone();
    }
    assertThat(waiting.get().offset()).isEqualTo(4);
    PartitionState state = cluster.await("orders", 0, PartitionState::isReplicated);
    assertThat(state.isCopiedButUncommitted()).isFalse();
    assertThatThrownBy(() -> assertThat(state).hasHighWatermark(1))
        .hasMessageContaining("the high watermark is 1");
    assertThatThrownBy(() -> assertThat(state).hasLogEndOffset(2, 1))
        .hasMessageContaining("broker 2 ends at 1");
  }

  @Test
  void theNextLeaderCommitsTheRecordsReplicatedDuringAHold(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.replication().holdHighWatermark("orders", 0);
    Future<RecordMetadata> sent = producer.send(new ProducerRecord<>("orders", "copied"));
    PartitionState before = cluster.await("orders", 0, PartitionState::isCopiedButUncommitted);
    cluster.kill(before.leader());
    assertThat(sent.get().offset()).isEqualTo(0);
    assertThat(cluster.state("orders", 0).leaderEpoch()).isGreaterThan(before.leaderEpoch());
  }

  @Test
  void theHighWatermarkOfASingleReplicaCannotBeHeld(TidemarkCluster cluster) {
    cluster.createTopic("alone", 1, 1, Map.of());
    assertThatThrownBy(() -> cluster.replication().holdHighWatermark("alone", 0))
        .hasMessageContaining("give it two replicas");
  }

  @Test
  void anIsrNeitherShrinksNorGrowsWhileItsChangesAreHeld(TidemarkCluster cluster) throws Exception {
    PartitionState start = leaveFollowersBehind(cluster);
    try (Fault held = cluster.replication().holdIsrChanges()) {
      cluster.time().advanceReplicaLag(TOO_LONG);
      held.await(5);
      assertThat(cluster.state("orders", 0)).isWhole();
    }
    PartitionState shrunk =
        cluster.await("orders", 0, now -> now.inSync().size() == 1 && now.eligible().size() == 2);
    assertThat(shrunk.eligible()).hasSameElementsAs(start.followers());

    Fault held = cluster.replication().holdIsrChanges();
    start.followers().forEach(cluster::release);
    held.await(5);
    assertThat(cluster.state("orders", 0)).hasInSync(start.leader());
    cluster.heal();
    cluster.await("orders", 0, PartitionState::isReplicated);
  }

  @Test
  void advancingApplicationTimeChangesNeitherTheIsrNorTheLeader(TidemarkCluster cluster)
      throws Exception {
    PartitionState start = leaveFollowersBehind(cluster);
    Fault proposals = cluster.replication().holdIsrChanges();
    cluster.time().advance(TOO_LONG);
    cluster.time().advanceReplicaLag(Duration.ZERO); // makes leaders check their followers' lag now
    start.followers().forEach(cluster::release);
    PartitionState after = cluster.await("orders", 0, PartitionState::isReplicated);
    assertThat(after.leaderEpoch()).isEqualTo(start.leaderEpoch());
    assertThat(proposals.times()).isZero();
  }

  private static PartitionState leaveFollowersBehind(TidemarkCluster cluster) throws Exception {
    PartitionState start = cluster.state("orders", 0);
    start.followers().forEach(cluster::hold);
    try (var producer = Clients.producer(cluster, Map.of("acks", "1"))) {
      producer.send(new ProducerRecord<>("orders", "ahead")).get();
    }
    return start;
  }
}

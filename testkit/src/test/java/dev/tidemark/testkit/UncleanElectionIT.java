package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Test;

@Tidemark(brokers = 3)
class UncleanElectionIT {
  @Test
  void anUncleanElectionLosesTheRecordsThatOnlyTheLastInSyncReplicaHad(
      TidemarkCluster cluster, Producer<String, String> producer) throws Exception {
    cluster.createTopic("orders", 1, 3, Map.of("min.insync.replicas", "1"));
    int leader = cluster.awaitLeader("orders", 0);
    cluster.state("orders", 0).followers().forEach(cluster::hold);
    Future<RecordMetadata> sent = producer.send(new ProducerRecord<>("orders", "committed"));
    cluster.await("orders", 0, PartitionState::isLeaderAhead);
    cluster.time().advanceReplicaLag(Duration.ofMinutes(1));
    assertThat(sent.get().offset()).isEqualTo(0); // the leader alone is in sync
    assertThat(cluster.state("orders", 0)).hasInSync(leader).hasAtLeaderOnly(0).hasCommitted(0);

    assertThatThrownBy(() -> cluster.electUnclean("orders", 0)).hasMessageContaining("kill it");

    cluster.kill(leader);
    cluster.heal();
    assertThat(cluster.electUnclean("orders", 0)).isNotEqualTo(leader);
    cluster.start(leader);
    assertThat(cluster.awaitLostTail("orders", 0).records()).isEqualTo(1);
    assertThat(cluster).hasEachOnce("orders", List.of());
  }
}

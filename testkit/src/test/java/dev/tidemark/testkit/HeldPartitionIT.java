package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@Tidemark(
    brokers = 3,
    topics = {"orders", "payments"})
class HeldPartitionIT {
  @Test
  void aHeldPartitionIsReplicatedBatchByBatchWhileOthersContinue(
      TidemarkCluster cluster, @Bootstrap String servers) throws Exception {
    cluster.elect("orders", 0, 1);
    cluster.elect("payments", 0, 1);
    cluster.hold(2, "orders", 0);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers, "acks", "1"),
            new StringSerializer(),
            new StringSerializer())) {
      for (String value : new String[] {"first", "second", "third"}) {
        producer.send(new ProducerRecord<>("orders", value)).get(); // a batch each
      }
      producer.send(new ProducerRecord<>("payments", "paid")).get();
    }
    assertThat(cluster.await("payments", 0, PartitionState::isReplicated)).hasCommitted(0);
    PartitionState held = cluster.await("orders", 0, state -> state.replica(3).logEndOffset() == 3);
    assertThat(held.replica(2)).isEqualTo(new ReplicaState(2, 0, 0));
    assertThat(held).isWhole();

    assertThat(cluster.step(2, "orders", 0).replica(2).logEndOffset()).isEqualTo(1);
    assertThat(cluster.step(2, "orders", 0).replica(2).logEndOffset()).isEqualTo(2);
    assertThat(cluster.records("orders", 0, 2))
        .extracting(StoredRecord::value)
        .containsExactly("first", "second");

    cluster.release(2, "orders", 0);
    assertThat(cluster.await("orders", 0, PartitionState::isReplicated)).hasCommitted(2);
  }

  @Test
  void misuseIsReportedWithTheRemedy(TidemarkCluster cluster) {
    int leader = cluster.awaitLeader("orders", 0);
    int follower = cluster.state("orders", 0).followers().get(0);
    assertThatThrownBy(() -> cluster.hold(leader, "orders", 0))
        .hasMessageContaining("not a follower; its followers are");
    assertThatThrownBy(() -> cluster.hold(follower, "ordres", 0))
        .hasMessageContaining("no running broker knows ordres-0; create the topic first");
    assertThatThrownBy(() -> cluster.step(follower, "orders", 0))
        .hasMessageContaining("hold(%d, \"orders\", 0) holds it", follower);
    assertThatThrownBy(() -> cluster.requests("PRODUC"))
        .hasMessageContaining("'PRODUC' is not a Kafka client API; give one of ")
        .hasMessageContaining("PRODUCE");
    assertThatThrownBy(() -> cluster.requests("PRODUCE").refuseNext(1, "NO_LEADER"))
        .hasMessageContaining("'NO_LEADER' is not a Kafka error");
    assertThatThrownBy(() -> cluster.requests("HEARTBEAT").about("orders", 0))
        .hasMessageContaining("cannot be selected by partition");
    assertThatThrownBy(() -> cluster.link(1, 4)).hasMessageContaining("there is no broker 4");
    assertThatThrownBy(() -> cluster.group("readers").expire("me"))
        .hasMessageContaining("me is not a member of group readers");
  }
}

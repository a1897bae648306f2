package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

@Tidemark(brokers = 3)
class ClientRequestsIT {
  private final TidemarkCluster cluster;
  private String topic = "";

  ClientRequestsIT(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  @BeforeEach
  void chooseTopic(TestInfo test) {
    topic = test.getTestMethod().orElseThrow().getName();
    cluster.createTopic(topic, 1, 3, Map.of());
  }

  @Test
  void aProducerWaitsWhileItsResponseIsHeldAndItsRecordIsWritten(Producer<String, String> producer)
      throws Exception {
    Future<RecordMetadata> sent;
    try (Fault held = cluster.requests("PRODUCE").about(topic, 0).holdAnswers()) {
      sent = producer.send(new ProducerRecord<>(topic, "written"));
      held.await(1);
      assertThat(cluster.state(topic, 0)).hasCommitted(0);
      assertThat(sent).isNotDone();
    }
    assertThat(sent.get().offset()).isEqualTo(0);
  }

  @Test
  void aRejectedRequestIsNotExecutedAndAnAcceptedOneIs() {
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrapServers(), "retries", 0, "client.id", "shop");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      Fault refused = cluster.requests("PRODUCE").of("shop").refuseNext(1, "NOT_ENOUGH_REPLICAS");
      Future<RecordMetadata> first = producer.send(new ProducerRecord<>(topic, "first"));
      assertThatThrownBy(first::get).hasCauseInstanceOf(NotEnoughReplicasException.class);
      assertThat(refused.times()).isEqualTo(1);
      assertThat(cluster.state(topic, 0).replica(1).logEndOffset()).isEqualTo(0);

      Fault answered = cluster.requests("PRODUCE").answerNext(1, "REQUEST_TIMED_OUT");
      Future<RecordMetadata> second = producer.send(new ProducerRecord<>(topic, "second"));
      assertThatThrownBy(second::get).hasCauseInstanceOf(TimeoutException.class);
      assertThat(answered.times()).isEqualTo(1);
      assertThat(cluster).hasEachOnce(topic, List.of("second"));

      Fault fenced = cluster.requests("PRODUCE").refuseNext(1, "PRODUCER_FENCED");
      Future<RecordMetadata> third = producer.send(new ProducerRecord<>(topic, "third"));
      assertThatThrownBy(third::get).hasCauseInstanceOf(ProducerFencedException.class);
      assertThat(fenced.times()).isEqualTo(1);
    }
  }

  @Test
  void anIdempotentProducerWritesOnceAlthoughItsResponseIsLost() throws Exception {
    Fault lost = cluster.requests("PRODUCE").dropNextAnswers(1);
    Fault late = cluster.requests("PRODUCE").delayNextAnswers(1, Duration.ofMillis(20));
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrapServers(), "client.id", "persistent");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "once")).get();
    }
    assertThat(lost.times()).isEqualTo(1);
    assertThat(late.times()).isEqualTo(1);
    int leader = cluster.awaitLeader(topic, 0);
    assertThat(cluster.traffic()).contains(new ApiTraffic(leader, "PRODUCE", "persistent", 2, 1));
    assertThat(cluster).hasEachOnce(topic, List.of("once"));
    assertThatThrownBy(() -> assertThat(cluster).hasEachOnce(topic, List.of("once", "never")))
        .hasMessageContaining("missing are [never], repeated are {}");
  }

  @Test
  void followersFetchWhileTheFetchesOfConsumersAreHeld(Producer<String, String> producer)
      throws Exception {
    try (Fault held = cluster.requests("FETCH").holdAnswers()) {
      Future<RecordMetadata> sent = producer.send(new ProducerRecord<>(topic, "for followers"));
      cluster.await(
          topic, 0, state -> state.isReplicated() && state.replica(1).logEndOffset() == 1);
      assertThat(sent.get().offset()).isEqualTo(0);
      assertThat(held.times()).isEqualTo(0);
    }
  }

  @Test
  void requestsAreCountedByApiAndClient() throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", cluster.bootstrapServers(), "client.id", "counted");
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(topic, "one")).get();
      producer.send(new ProducerRecord<>(topic, "two")).get();
    }
    int leader = cluster.awaitLeader(topic, 0);
    assertThat(cluster.traffic()).contains(new ApiTraffic(leader, "PRODUCE", "counted", 2, 2));
  }

  @Test
  void aFencedProducerWritesNothingWhileOthersContinue(Producer<String, String> successor)
      throws Exception {
    try (Fault fence = cluster.fenceProducer("zombie");
        var zombie = Clients.producer(cluster, Map.of("client.id", "zombie"))) {
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> zombie.send(new ProducerRecord<>(topic, "late")).get())
            .hasRootCauseInstanceOf(ProducerFencedException.class);
      }
      assertThat(successor.send(new ProducerRecord<>(topic, "new")).get().offset()).isZero();
      assertThat(fence.times()).isPositive();
    }
  }

  @Test
  void describeProducersIsMatchedByItsPartition(Admin admin) throws Exception {
    try (Fault lost = cluster.requests("DESCRIBE_PRODUCERS").about(topic, 0).dropNextAnswers(1)) {
      admin.describeProducers(List.of(new TopicPartition(topic, 0))).all().get();
      assertThat(lost.times()).isEqualTo(1);
    }
  }
}

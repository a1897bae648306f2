package dev.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Runs with each version of the clients, which name partitions in different ways. */
@Tidemark(
    topics = {"hit", "spared"},
    reset = Tidemark.Reset.EACH_TEST)
class PartitionFaultsIT {
  private static final TopicPartition HIT = new TopicPartition("hit", 0);
  private static final TopicPartition SPARED = new TopicPartition("spared", 0);

  @Test
  void aFetchFailsForOnePartitionAlthoughTheIncrementalRequestOmitsIt(TidemarkCluster cluster) {
    try (var consumer = Clients.consumer(cluster, Map.of("auto.offset.reset", "none"))) {
      consumer.assign(List.of(HIT, SPARED));
      consumer.seek(HIT, 0);
      consumer.seek(SPARED, 0);
      pollSomeFetches(cluster, consumer);
      cluster.requests("FETCH").about("hit", 0).refuseNext(1, "OFFSET_OUT_OF_RANGE");
      assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30)))
          .isInstanceOfSatisfying(
              OffsetOutOfRangeException.class,
              e -> assertThat(e.partitions()).containsExactly(HIT));
      pollSomeFetches(cluster, consumer);

      consumer.pause(List.of(HIT));
      pollSomeFetches(cluster, consumer);
      Fault none = delayResponses(cluster.requests("FETCH").about("hit", 0));
      pollSomeFetches(cluster, consumer);
      assertThat(none.times()).isZero();
    }
  }

  private static void pollSomeFetches(TidemarkCluster cluster, Consumer<String, String> consumer) {
    try (Fault fetches = delayResponses(cluster.requests("FETCH"))) {
      Clients.pollUntil(consumer, () -> fetches.times() > 3);
    }
  }

  @Test
  void otherRequestsAreMatchedByTheirPartition(
      TidemarkCluster cluster, Admin admin, Producer<String, String> producer) throws Exception {
    producer.send(new ProducerRecord<>("hit", "of epoch 0")).get();
    List<Fault> met = new ArrayList<>();
    List<Fault> missed = new ArrayList<>();
    for (String api :
        List.of(
            "LIST_OFFSETS",
            "OFFSET_COMMIT",
            "OFFSET_FETCH",
            "OFFSET_DELETE",
            "OFFSET_FOR_LEADER_EPOCH",
            "DELETE_RECORDS")) {
      missed.add(delayResponses(cluster.requests(api).about("spared", 0)));
      met.add(delayResponses(cluster.requests(api).about("hit", 0)));
    }
    try (var consumer = Clients.consumer(cluster, Map.of("group.id", "readers"))) {
      consumer.assign(List.of(HIT));
      consumer.endOffsets(List.of(HIT));
      consumer.commitSync(Map.of(HIT, new OffsetAndMetadata(1, Optional.of(0), "")));
      assertThat(consumer.position(HIT))
          .isEqualTo(1); // it fetches that record and validates its epoch
    }
    admin.deleteConsumerGroupOffsets("readers", Set.of(HIT)).all().get();
    admin.deleteRecords(Map.of(HIT, RecordsToDelete.beforeOffset(1))).all().get();
    assertThat(met).allMatch(fault -> fault.times() > 0);
    assertThat(missed).allMatch(fault -> fault.times() == 0);
  }

  private static Fault delayResponses(ClientRequests requests) {
    return requests.delayNextAnswers(Integer.MAX_VALUE, Duration.ofMillis(1));
  }
}

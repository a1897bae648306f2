package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Planned leader changes on real processes while a producer writes with acks=1. */
@Tag("slow")
@Tag("cluster")
class PlannedMovesIT {
  private static final String TOPIC = "moved";
  private static final int PARTITIONS = 6;
  private static final int MAX_IN_FLIGHT = 50;

  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private volatile boolean stopping;

  @Test
  void aRollingRestartAnElectionAndADrainLoseNothing() throws Exception {
    try (NodeCluster cluster = NodeCluster.start(3)) {
      cluster.awaitBrokers();
      cluster.admin().createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 2))).all().get();
      cluster.awaitInSync(TOPIC);
      CompletableFuture<Void> load = CompletableFuture.runAsync(() -> produce(cluster));
      try {
        moveLeaders(cluster);
      } finally {
        stopping = true;
      }
      load.get();

      assertThat(cluster.json("lost-tail", "list").get("lostTails")).isEmpty();
      assertThat(missingRecords(cluster)).as("of %d acknowledged", acknowledged.size()).isEmpty();
    }
  }

  private void moveLeaders(NodeCluster cluster) throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      awaitWrites(cluster);
      node.stop();
      node.start();
      node.awaitReady();
      cluster.awaitInSync(TOPIC);
    }
    awaitWrites(cluster);
    cluster.run("topic", "elect").requireSuccess();
    awaitWrites(cluster);
    cluster.run("broker", "drain", "1").requireSuccess();
    cluster.await(
        "the end of the moves",
        () -> cluster.admin().listPartitionReassignments().reassignments().get().isEmpty());
    awaitWrites(cluster);
  }

  private void awaitWrites(NodeCluster cluster) throws Exception {
    int before = acknowledged.size();
    cluster.await("more writes", () -> acknowledged.size() > before + 500);
  }

  private void produce(NodeCluster cluster) {
    Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "acks", "1", "linger.ms", "1"),
            new StringSerializer(),
            new StringSerializer())) {
      for (int next = 0; !stopping; next++) {
        int value = next;
        inFlight.acquireUninterruptibly();
        var _ =
            producer.send(
                new ProducerRecord<>(TOPIC, value % PARTITIONS, null, "" + value),
                (metadata, failure) -> {
                  if (failure == null) {
                    acknowledged.add(value);
                  }
                  inFlight.release();
                });
      }
    }
  }

  private Set<Integer> missingRecords(NodeCluster cluster) {
    Set<Integer> missing = new HashSet<>(acknowledged);
    try (var consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(
          IntStream.range(0, PARTITIONS)
              .mapToObj(index -> new TopicPartition(TOPIC, index))
              .toList());
      long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
      while (!missing.isEmpty() && System.nanoTime() < deadlineNs) {
        consumer
            .poll(Duration.ofMillis(200))
            .forEach(record -> missing.remove(Integer.valueOf(record.value())));
      }
    }
    return missing;
  }
}

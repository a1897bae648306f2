package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.ShareGroup;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

/** A worker of a queue is so slow with a job that the job goes to another worker. */
@Tidemark(brokers = 3, topics = "jobs")
class RedeliveryTest {
  @Test
  void aJobWhoseLockExpiresIsDeliveredAgain(TidemarkCluster cluster, @Bootstrap String servers)
      throws Exception {
    ShareGroup group = cluster.shareGroup("workers");
    try (var producer = Clients.producer(servers);
        var slow = worker(servers);
        var other = worker(servers)) {
      producer.send(new ProducerRecord<>("jobs", "send the invoice")).get();
      ConsumerRecord<String, String> first = take(slow);

      group.expireLocks();

      ConsumerRecord<String, String> second = take(other);
      assertEquals(first.value(), second.value());
      assertEquals(Optional.of((short) 2), second.deliveryCount());
      assertInstanceOf(InvalidRecordStateException.class, accept(slow, first).orElseThrow());

      assertEquals(Optional.empty(), accept(other, second));
      cluster.kill(group.coordinator("jobs", 0)); // its successor knows that the job is done
      assertEquals(0, group.lag("jobs", 0));
    }
  }

  private static KafkaShareConsumer<String, String> worker(String servers) {
    return new KafkaShareConsumer<>(
        Clients.config(servers, "group.id", "workers", "share.acknowledgement.mode", "explicit"),
        new StringDeserializer(),
        new StringDeserializer());
  }

  private static ConsumerRecord<String, String> take(KafkaShareConsumer<String, String> worker) {
    worker.subscribe(List.of("jobs"));
    return worker.poll(Duration.ofSeconds(30)).iterator().next();
  }

  /** Returns the error, if any. */
  private static Optional<KafkaException> accept(
      KafkaShareConsumer<String, String> worker, ConsumerRecord<String, String> job) {
    worker.acknowledge(job);
    return worker.commitSync().values().iterator().next();
  }
}

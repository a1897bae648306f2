package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ClientLoop;
import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A member of the group {@code billing} that reads one topic of numbers, and that topic's producer.
 * The member fails if it finds no committed offset.
 */
final class BillingMember implements AutoCloseable {
  private static final String GROUP = "billing";

  private final String topic;
  private final List<Integer> received = new CopyOnWriteArrayList<>();
  private @Nullable KafkaConsumer<String, String> consumer;
  private @Nullable ClientLoop loop;
  private int sent;

  /** Creates the topic, and the group's first offset. */
  BillingMember(KafkaCluster kafka, String topic) throws Exception {
    this.topic = topic;
    kafka.createTopic(topic, 1, Map.of());
    var start = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0));
    Await.until(
        "a commit in " + topic,
        () -> {
          kafka.admin().alterConsumerGroupOffsets(GROUP, start).all().get();
          return true;
        });
  }

  void produce(Map<String, String> client) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            new HashMap<String, Object>(client), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < 10; i++) {
        producer.send(new ProducerRecord<>(topic, "" + sent++)).get();
      }
    }
  }

  void start(Map<String, String> client) {
    Map<String, Object> configs = new HashMap<>(client);
    configs.putAll(Map.of("group.id", GROUP, "auto.offset.reset", "none"));
    consumer = new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    loop =
        new ClientLoop(
            topic,
            0,
            () ->
                consumer
                    .poll(Duration.ofMillis(200))
                    .forEach(one -> received.add(Integer.valueOf(one.value()))));
    loop.start();
  }

  /** Waits for the last number, and requires each number once. */
  void awaitAll() throws Exception {
    Await.until(
        "the last record of " + topic, () -> loop.steps() > 0 && received.contains(sent - 1));
    assertThat(received).isEqualTo(IntStream.range(0, sent).boxed().toList());
  }

  /** Commits, and leaves the group. */
  void stop() throws Exception {
    loop.stopWhen("the last poll", () -> true);
    consumer.close();
  }

  @Override
  public void close() {
    if (loop != null) {
      loop.abandon();
      loop.join();
      consumer.close();
    }
  }
}

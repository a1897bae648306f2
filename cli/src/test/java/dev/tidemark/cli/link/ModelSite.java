package dev.tidemark.cli.link;

import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * One seed's clients of a shared node. Each record's value is a number that grows with its offset.
 */
final class ModelSite implements AutoCloseable {
  final String name;
  final LinkedNode node;
  private final KafkaProducer<String, String> producer;

  ModelSite(String name, LinkedNode node) {
    this.name = name;
    this.node = node;
    producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers", node.servers, "enable.idempotence", "false", "linger.ms", "0"),
            new StringSerializer(),
            new StringSerializer());
  }

  /** Returns false if the topic is a mirror or fenced. */
  boolean write(String topic, int key, int value) throws Exception {
    try {
      producer.send(new ProducerRecord<>(topic, "" + key, "" + value)).get();
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof PolicyViolationException
          || e.getCause() instanceof TopicAuthorizationException) {
        return false;
      }
      throw e;
    }
  }

  /**
   * The committed values by offset. A new consumer knows no leader epoch from before a reversal.
   */
  NavigableMap<Long, Integer> read(String topic) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    NavigableMap<Long, Integer> log = new TreeMap<>();
    try (var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                node.servers,
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                "10",
                "metric.reporters",
                "",
                "enable.metrics.push",
                "false"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(partition));
      Await.until(
          "the end of " + topic + " in " + name,
          () -> {
            consumer
                .poll(Duration.ofMillis(30))
                .forEach(one -> log.put(one.offset(), Integer.valueOf(one.value())));
            return consumer.position(partition)
                >= consumer.endOffsets(List.of(partition), Duration.ofSeconds(30)).get(partition);
          });
    }
    return log;
  }

  /** {@link TopicLink#NONE} also if the topic does not exist. */
  TopicLink link(String topic) throws Exception {
    TopicFacts facts =
        TopicFacts.describe(node.admin, name, List.of(topic), denial -> {}).get(topic);
    return facts == null ? TopicLink.NONE : facts.link();
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
  }
}

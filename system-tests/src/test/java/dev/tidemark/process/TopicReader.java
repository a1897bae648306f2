package dev.tidemark.process;

import dev.tidemark.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Collects the committed records of a topic from its beginning. */
public final class TopicReader implements AutoCloseable {
  private final List<ConsumerRecord<String, String>> records = new ArrayList<>();
  private final KafkaConsumer<String, String> consumer;

  public TopicReader(String bootstrap, String topic) {
    consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", bootstrap,
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest",
                "allow.auto.create.topics", "false",
                "max.poll.records", "100000",
                "fetch.max.wait.ms", "50"),
            new StringDeserializer(),
            new StringDeserializer());
    consumer.assign(
        consumer.partitionsFor(topic).stream()
            .map(one -> new TopicPartition(topic, one.partition()))
            .toList());
  }

  /** Reads on until the records so far meet the condition, and returns them. */
  List<ConsumerRecord<String, String>> until(
      String what, Predicate<List<ConsumerRecord<String, String>>> condition) throws Exception {
    Await.until(
        what,
        () -> {
          consumer.poll(Duration.ofMillis(50)).forEach(records::add);
          return condition.test(records);
        });
    return records;
  }

  public List<ConsumerRecord<String, String>> toEnd() throws Exception {
    Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
    return until(
        "the end of " + ends.keySet(),
        any -> ends.keySet().stream().allMatch(one -> consumer.position(one) >= ends.get(one)));
  }

  @Override
  public void close() {
    consumer.close();
  }
}

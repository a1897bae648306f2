package dev.tidemark.examples;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Kafka's own clients, as an application makes them. */
final class Clients {
  private static final long PATIENCE_NS = 30_000_000_000L;
  private static final Duration POLL = Duration.ofMillis(100);

  private Clients() {}

  /** {@code more}: keys and values in turn. */
  static KafkaProducer<String, String> producer(String servers, String... more) {
    return new KafkaProducer<>(
        config(servers, more), new StringSerializer(), new StringSerializer());
  }

  /** The same; it begins with the oldest record unless {@code more} says something else. */
  static KafkaConsumer<String, String> consumer(String servers, String... more) {
    Map<String, Object> config = new HashMap<>(Map.of("auto.offset.reset", "earliest"));
    config.putAll(config(servers, more));
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  static Map<String, Object> config(String servers, String... more) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", servers));
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    return config;
  }

  /** Polls until it has that many records; returns their values. */
  static List<String> read(Consumer<String, String> consumer, int count) {
    List<String> values = new ArrayList<>();
    long giveUpNs = System.nanoTime() + PATIENCE_NS;
    while (values.size() < count) {
      consumer.poll(POLL).forEach(record -> values.add(record.value()));
      if (System.nanoTime() - giveUpNs > 0) {
        throw new AssertionError("waited for " + count + " records and have " + values);
      }
    }
    return values;
  }
}

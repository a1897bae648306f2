package dev.tidemark.testkit;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates Kafka's clients with a test's own configs. */
final class Clients {
  private static final Duration POLL = Duration.ofMillis(10);

  private Clients() {}

  static Producer<String, String> producer(TidemarkCluster cluster, Map<String, Object> settings) {
    return new KafkaProducer<>(
        config(cluster, settings), new StringSerializer(), new StringSerializer());
  }

  static Consumer<String, String> consumer(TidemarkCluster cluster, Map<String, Object> settings) {
    Map<String, Object> config = config(cluster, settings);
    config.put("fetch.max.wait.ms", 10);
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  static void pollUntil(Consumer<String, String> consumer, BooleanSupplier condition) {
    Polling.await(() -> consumer.poll(POLL), records -> condition.getAsBoolean(), "a consumer");
  }

  private static Map<String, Object> config(TidemarkCluster cluster, Map<String, Object> settings) {
    Map<String, Object> config = new HashMap<>(settings);
    config.put("bootstrap.servers", cluster.bootstrapServers());
    return config;
  }
}

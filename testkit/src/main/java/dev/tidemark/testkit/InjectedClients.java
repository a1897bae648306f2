package dev.tidemark.testkit;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.extension.ExtensionContext.Store;

/**
 * The clients that a test got as parameters, closed when it ends. The only class here that needs
 * kafka-clients: those of the test, whatever their version.
 */
@SuppressWarnings("deprecation") // what replaces it is not in the older JUnit 5
final class InjectedClients implements Store.CloseableResource, AutoCloseable {
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Deque<Runnable> closes = new ArrayDeque<>();

  /** Those of one test or class; a store also shows what is in the stores around it. */
  static InjectedClients of(Store store, String owner) {
    return store.getOrComputeIfAbsent(owner, key -> new InjectedClients(), InjectedClients.class);
  }

  /** A client of that interface. */
  synchronized Object open(Class<?> type, String servers) {
    if (type == Admin.class) {
      Admin admin = Admin.create(Map.of("bootstrap.servers", servers));
      closes.push(() -> admin.close(CLOSE_TIMEOUT));
      return admin;
    }
    if (type == Producer.class) {
      Producer<String, String> producer =
          new KafkaProducer<>(
              Map.of("bootstrap.servers", servers, "acks", "all"),
              new StringSerializer(),
              new StringSerializer());
      closes.push(() -> producer.close(CLOSE_TIMEOUT));
      return producer;
    }
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers",
                servers,
                "group.id",
                "test-" + UUID.randomUUID(),
                "auto.offset.reset",
                "earliest"),
            new StringDeserializer(),
            new StringDeserializer());
    closes.push(consumer::close);
    return consumer;
  }

  @Override
  public synchronized void close() {
    closes.forEach(Runnable::run);
    closes.clear();
  }
}

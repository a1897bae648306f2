import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.Tidemark;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;

/**
 * The same small test, a hundred times on the testkit or once on spring-kafka-test's Kafka, with
 * one broker each. Prints the milliseconds from the start of the JVM to the end of the last test.
 */
public final class SmallTests {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static volatile long lastEndMs;

  @Tidemark(topics = "orders")
  static class SharedClients {
    private static Clients clients;

    @BeforeAll
    static void open(@Bootstrap String servers) {
      clients = new Clients(servers);
    }

    @RepeatedTest(100)
    void aRecordIsReadBack() throws Exception {
      clients.writeAndRead();
    }

    @AfterAll
    static void close() {
      clients.close();
    }
  }

  @Tidemark(topics = "orders")
  static class OwnClients {
    @RepeatedTest(100)
    void aRecordIsReadBack(@Bootstrap String servers) throws Exception {
      try (Clients clients = new Clients(servers)) {
        clients.writeAndRead();
      }
    }
  }

  /** Without a Spring context, which would add to its time. */
  @EmbeddedKafka(topics = "orders", partitions = 1)
  static class OnKafka {
    @Test
    void aRecordIsReadBack(EmbeddedKafkaBroker broker) throws Exception {
      try (Clients clients = new Clients(broker.getBrokersAsString())) {
        clients.writeAndRead();
      }
    }
  }

  private static final class Clients implements AutoCloseable {
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;

    /** Neither lingers: a consumer's close waits for the fetch that is under way. */
    Clients(String servers) {
      Map<String, Object> config =
          Map.of("bootstrap.servers", servers, "linger.ms", 0, "fetch.max.wait.ms", 0);
      producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
      consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.assign(List.of(ORDERS));
    }

    void writeAndRead() throws Exception {
      String value = UUID.randomUUID().toString();
      long offset = producer.send(new ProducerRecord<>(ORDERS.topic(), value)).get().offset();
      consumer.seek(ORDERS, offset);
      assertEquals(value, consumer.poll(Duration.ofSeconds(30)).iterator().next().value());
      lastEndMs = ManagementFactory.getRuntimeMXBean().getUptime();
    }

    @Override
    public void close() {
      producer.close();
      consumer.close();
    }
  }

  /** The argument is the simple name of one of the test classes above. */
  public static void main(String[] args) {
    var listener = new SummaryGeneratingListener();
    var tests = DiscoverySelectors.selectClass("SmallTests$" + args[0]);
    LauncherFactory.create()
        .execute(LauncherDiscoveryRequestBuilder.request().selectors(tests).build(), listener);
    listener.getSummary().printFailuresTo(new PrintWriter(System.err, true));
    System.out.println(lastEndMs);
    System.exit(lastEndMs > 0 && listener.getSummary().getTotalFailureCount() == 0 ? 0 : 1);
  }
}

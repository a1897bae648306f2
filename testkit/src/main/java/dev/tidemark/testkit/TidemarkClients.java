package dev.tidemark.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Shortcuts for tests that create Kafka clients themselves. Needs kafka-clients. */
public final class TidemarkClients {
  private static final Duration POLL = Duration.ofMillis(50);

  private TidemarkClients() {}

  /** A mutable producer config: the cluster's address, {@code acks=all} and String serializers. */
  public static Map<String, Object> producerProps(TidemarkCluster cluster) {
    Map<String, Object> config = cluster.clientProps();
    config.put("acks", "all");
    config.put("key.serializer", StringSerializer.class.getName());
    config.put("value.serializer", StringSerializer.class.getName());
    return config;
  }

  /**
   * A mutable consumer config: the cluster's address, the group, {@code
   * auto.offset.reset=earliest}, {@code isolation.level=read_committed} and String deserializers.
   */
  public static Map<String, Object> consumerProps(TidemarkCluster cluster, String groupId) {
    Map<String, Object> config = cluster.clientProps();
    config.put("group.id", groupId);
    config.put("auto.offset.reset", "earliest");
    config.put("isolation.level", "read_committed");
    config.put("key.deserializer", StringDeserializer.class.getName());
    config.put("value.deserializer", StringDeserializer.class.getName());
    return config;
  }

  /** {@link #getRecords(Consumer, int, Duration)} with a timeout of 30 seconds. */
  public static <K, V> List<ConsumerRecord<K, V>> getRecords(Consumer<K, V> consumer, int count) {
    return getRecords(consumer, count, Polling.DEFAULT_TIMEOUT);
  }

  /**
   * Polls until at least {@code count} records have arrived, and returns all records received.
   *
   * @throws AssertionError on timeout, with the number received
   */
  public static <K, V> List<ConsumerRecord<K, V>> getRecords(
      Consumer<K, V> consumer, int count, Duration timeout) {
    List<ConsumerRecord<K, V>> records = new ArrayList<>();
    return Polling.await(
        timeout,
        () -> {
          consumer.poll(POLL).forEach(records::add);
          return records;
        },
        seen -> seen.size() >= count,
        count + " records",
        seen -> "received %d from %s".formatted(seen.size(), consumer.assignment()));
  }
}

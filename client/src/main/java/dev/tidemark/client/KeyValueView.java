package dev.tidemark.client;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serde;
import org.jspecify.annotations.Nullable;

/**
 * A compacted topic as a map. The first {@link #get} for a partition loads that partition into
 * memory, and later calls fetch the records that their consistency level requires. Keys are
 * partitioned as by the Java producer, so the partition count must not change. A view is
 * thread-safe and usable until its client is closed.
 */
public final class KeyValueView<K, V> {
  private final TidemarkClient client;
  private final String topic;
  private final Serde<K> keys;
  private final Serde<V> values;
  private final Function<TopicPartition, PartitionTable> newTable;
  private final Map<TopicPartition, PartitionTable> tables = new ConcurrentHashMap<>();

  KeyValueView(
      TidemarkClient client,
      String topic,
      Serde<K> keys,
      Serde<V> values,
      Function<TopicPartition, PartitionTable> newTable) {
    this.client = client;
    this.topic = topic;
    this.keys = keys;
    this.values = values;
    this.newTable = newTable;
  }

  /** Returns the topic's name. */
  public String topic() {
    return topic;
  }

  /** Returns the partition that holds a key. A token applies only to the keys of its partition. */
  public TopicPartition partitionOf(K key) {
    return new TopicPartition(
        topic, KeyPartitioner.partition(serialize(key), client.partitionCount(topic)));
  }

  /** Writes a value, as {@link TidemarkClient#write} does. */
  public Token put(K key, V value) {
    return write(
        key,
        values
            .serializer()
            .serialize(
                topic, requireNonNull(value, "The value is null. Use delete to remove a key.")));
  }

  /** Writes a tombstone, as {@link TidemarkClient#write} does. */
  public Token delete(K key) {
    return write(key, null);
  }

  /**
   * Returns the key's value in a state that meets the consistency level, or fails as {@link
   * TidemarkClient#read} does.
   */
  public Lookup<V> get(K key, Consistency consistency) {
    Deadline deadline = client.startCall();
    while (true) {
      TopicPartition partition = partitionOf(key);
      ReadPoint point = client.points().requiredBy(consistency, partition, deadline);
      Lookup<byte[]> found =
          tables
              .computeIfAbsent(partition, newTable)
              .get(serialize(key), consistency.tokens(), point, deadline);
      // Retry if the key's partition has changed, as when the read finds the topic recreated with
      // another partition count.
      if (partition.equals(partitionOf(key))) {
        return new Lookup<>(
            found.value().map(bytes -> values.deserializer().deserialize(topic, bytes)),
            found.token(),
            found.staleness());
      }
    }
  }

  private Token write(K key, byte @Nullable [] value) {
    Token token = client.write(new ProducerRecord<>(topic, serialize(key), value));
    if (token.partition() != partitionOf(key).partition()) {
      throw new KafkaException(
          "The partition count of "
              + topic
              + " has changed, so the record went to a partition where get does not look. Write all keys again.");
    }
    return token;
  }

  private byte[] serialize(K key) {
    return keys.serializer().serialize(topic, requireNonNull(key, "key"));
  }
}

package dev.tidemark.client;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/**
 * Writes that return a {@link Token}, and reads with a {@link Consistency} level. A client is
 * thread-safe; share one per cluster.
 *
 * <pre>{@code
 * try (TidemarkClient client = TidemarkClient.connect("localhost:9092")) {
 *   KeyValueView<String, String> profiles = client.keyValue("profiles");
 *   Token token = profiles.put("ada", "London");
 *   profiles.get("ada", Consistency.session(token)).value();
 * }
 * }</pre>
 */
public final class TidemarkClient implements AutoCloseable {
  /** The offset that makes {@link #read} start at the log start offset. */
  public static final long EARLIEST = -2;

  private final ClientConfig config;
  private final Admin admin;
  private final TopicCache topics;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final PartitionReader reader;
  private final TokenWriter writer;
  private volatile boolean closed;

  TidemarkClient(ClientConfig config, ClientFactory clients) {
    this.config = config;
    admin = clients.admin(config.admin());
    topics = new TopicCache(admin);
    points = new ReadPoints(admin, topics, config.isReadCommitted(), config.awaitsTransactions());
    cursors =
        new CursorPool(key -> new Cursor(key, clients.consumer(config.consumer(key.route()))));
    reader = new PartitionReader(config, topics, points, cursors);
    writer = new TokenWriter(config, clients, topics, points, cursors);
  }

  /** Creates a client that writes with {@code acks=all} and reads from leaders. */
  public static TidemarkClient connect(String bootstrapServers) {
    return connect(Map.of("bootstrap.servers", bootstrapServers));
  }

  /**
   * Creates a client from Kafka's client configs. {@code client.rack} enables follower reads,
   * {@code tidemark.read.wait.ms} (50) limits the wait for a follower, and {@code
   * default.api.timeout.ms} (30,000) limits a read. Reads and views omit aborted transactions and
   * end at the last stable offset, unless {@code isolation.level=read_uncommitted}.
   *
   * @throws ConfigException for {@code acks=0}, or a config that would break a consistency level
   */
  public static TidemarkClient connect(Map<String, ?> configs) {
    return new TidemarkClient(new ClientConfig(configs), ClientFactory.KAFKA);
  }

  /**
   * Writes a record to an existing topic and waits for its token.
   *
   * @throws PositionException if the record was acknowledged, but is not found after a failover
   * @throws org.apache.kafka.common.KafkaException for other failures, after which the record may
   *     or may not be in the log
   */
  public Token write(ProducerRecord<byte[], byte[]> record) {
    return writer.write(record, config.acks());
  }

  /**
   * Like {@link #write}, but waits only for metadata and buffer space. The future completes on one
   * of the client's threads, so dependent actions must not block.
   */
  public CompletableFuture<Token> send(ProducerRecord<byte[], byte[]> record) {
    return writer.send(record, config.acks());
  }

  /**
   * Reads a page of about 1 MiB at most. It does not wait for new records at the end of the log.
   *
   * @param offset the first offset to return, or {@link #EARLIEST}
   * @throws PositionException if a token cannot be verified
   * @throws TimeoutException if no replica meets the level in time
   * @throws OffsetOutOfRangeException if the offset is outside the leader's log
   */
  public ReadResult read(TopicPartition partition, long offset, Consistency consistency) {
    Deadline deadline = startCall();
    ReadPoint point = points.requiredBy(consistency, partition, deadline);
    return reader
        .read(new PartitionReader.Read(partition, offset, consistency.tokens(), point, deadline))
        .result();
  }

  /** Starts a session without tokens. */
  public Session newSession() {
    return new Session(this);
  }

  /** Opens a view with UTF-8 keys and values. */
  public KeyValueView<String, String> keyValue(String topic) {
    return keyValue(topic, Serdes.String(), Serdes.String());
  }

  /**
   * Opens a view of a compacted topic. Each view has its own copy of the data, so keep and share
   * it.
   *
   * @throws IllegalArgumentException unless the topic has {@code cleanup.policy=compact}
   */
  public <K, V> KeyValueView<K, V> keyValue(String topic, Serde<K> keys, Serde<V> values) {
    Config configs = topics.configs(topic, startCall());
    String policy = configs.get("cleanup.policy").value();
    if (!policy.strip().equals("compact")) {
      throw new IllegalArgumentException(
          "Topic %s has cleanup.policy=%s, so retention would delete live keys. Set cleanup.policy=compact."
              .formatted(topic, policy));
    }
    Duration tombstoneRetention =
        Duration.ofMillis(Long.parseLong(configs.get("delete.retention.ms").value().strip()));
    return new KeyValueView<>(
        this,
        topic,
        keys,
        values,
        partition -> new PartitionTable(partition, reader::read, tombstoneRetention));
  }

  /** Returns the source of fencing tokens. */
  public Fences fences() {
    return new Fences(this, admin, topics, writer);
  }

  /**
   * Returns the topic's partition count, as of the last time that the client fetched the topic's
   * metadata.
   */
  public int partitionCount(String topic) {
    return topics.partitionCount(topic, startCall());
  }

  /**
   * Requests the partition's current leader epoch. All clients see the same epoch, so it cannot
   * serve as a fencing token between them.
   */
  public int leaderEpoch(TopicPartition partition) {
    return points.request(partition, startCall()).leaderEpoch();
  }

  ReadPoints points() {
    return points;
  }

  Deadline startCall() {
    if (closed) {
      throw new IllegalStateException("The client is closed.");
    }
    return config.deadline();
  }

  /** Waits up to the timeout for outstanding writes, then closes all connections. */
  @Override
  public void close() {
    closed = true;
    try (cursors) {
      writer.close();
    } finally {
      admin.close(Duration.ZERO);
    }
  }
}

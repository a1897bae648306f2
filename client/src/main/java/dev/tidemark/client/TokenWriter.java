package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InterruptException;

/** Sends records and returns their tokens. Producers start on first use. */
final class TokenWriter implements AutoCloseable {
  private final ClientConfig config;
  private final ClientFactory clients;
  private final TopicCache topics;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final Map<String, Producer<byte[], byte[]>> producersByAcks = new HashMap<>();
  private final Map<TopicPartition, TokenResolver> resolvers = new ConcurrentHashMap<>();
  private final String idPrefix = Uuid.randomUuid() + ".";
  private final AtomicLong sequence = new AtomicLong();
  private boolean closed;

  /** Uses at most one thread for each partition that has acknowledged writes without tokens. */
  private final ExecutorService executor =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "tidemark-client-tokens");
        thread.setDaemon(true);
        return thread;
      });

  TokenWriter(
      ClientConfig config,
      ClientFactory clients,
      TopicCache topics,
      ReadPoints points,
      CursorPool cursors) {
    this.config = config;
    this.clients = clients;
    this.topics = topics;
    this.points = points;
    this.cursors = cursors;
  }

  Token write(ProducerRecord<byte[], byte[]> record, String acks) {
    // One timeout for the acknowledgment, and one for the token.
    return Deadline.after(config.timeout().multipliedBy(2))
        .await(send(record, acks), "a write to " + record.topic() + ", which may still succeed");
  }

  CompletableFuture<Token> send(ProducerRecord<byte[], byte[]> record, String acks) {
    Producer<byte[], byte[]> producer = producer(acks);
    Deadline deadline = config.deadline();
    TopicPartition partition = partitionOf(record, deadline);
    ReadPoint before =
        Objects.requireNonNullElseGet(
            points.cached(partition, topics.id(partition, deadline)),
            () -> points.request(partition, deadline));
    TokenResolver resolver =
        resolvers.computeIfAbsent(
            partition, key -> new TokenResolver(key, config, points, cursors, executor));
    String id = idPrefix + Long.toHexString(sequence.incrementAndGet());
    var marked =
        new ProducerRecord<>(
            record.topic(),
            partition.partition(),
            record.timestamp(),
            record.key(),
            record.value(),
            record.headers());
    marked
        .headers()
        .remove(TokenResolver.ID_HEADER)
        .add(TokenResolver.ID_HEADER, id.getBytes(UTF_8));
    CompletableFuture<Token> token = new CompletableFuture<>();
    var _ =
        producer.send(
            marked,
            (metadata, error) -> {
              if (error != null) {
                token.completeExceptionally(error);
              } else if (metadata.hasOffset()) {
                resolver.add(
                    new TokenResolver.Acknowledged(
                        id, metadata.offset(), before, config.deadline(), token));
              } else {
                token.completeExceptionally(
                    new KafkaException(
                        "The write to "
                            + partition
                            + " was acknowledged without an offset, so it has no token. Use a linearizable read."));
              }
            });
    return token;
  }

  /**
   * Chooses the partition instead of leaving that to the producer, because the token needs a read
   * point of that partition from before the send.
   */
  private TopicPartition partitionOf(ProducerRecord<byte[], byte[]> record, Deadline deadline) {
    if (record.partition() != null) {
      return new TopicPartition(record.topic(), record.partition());
    }
    int count = topics.partitionCount(record.topic(), deadline);
    return new TopicPartition(
        record.topic(),
        record.key() == null
            ? ThreadLocalRandom.current().nextInt(count)
            : KeyPartitioner.partition(record.key(), count));
  }

  private synchronized Producer<byte[], byte[]> producer(String acks) {
    if (closed) {
      throw new IllegalStateException("The client is closed.");
    }
    return producersByAcks.computeIfAbsent(acks, key -> clients.producer(config.producer(key)));
  }

  @Override
  public void close() {
    List<Producer<byte[], byte[]>> producers;
    synchronized (this) {
      closed = true;
      producers = List.copyOf(producersByAcks.values());
    }
    Deadline deadline = config.deadline();
    try {
      Closing.all(producers, producer -> producer.close(Duration.ofMillis(deadline.remainingMs())));
      executor.shutdown();
      executor.awaitTermination(deadline.remainingMs(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    } finally {
      executor.shutdownNow();
    }
  }
}

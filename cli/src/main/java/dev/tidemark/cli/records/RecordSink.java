package dev.tidemark.cli.records;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Where {@code produce} sends records. Each record's outcome is reported once, as null for success
 * or as the exception.
 */
interface RecordSink extends AutoCloseable {
  void send(ProducerRecord<byte[], byte[]> record, Consumer<@Nullable Exception> outcome);

  /** Waits for the outcomes of all records sent. */
  void flush();

  @Override
  void close();

  /** Kafka's producer. */
  final class Plain implements RecordSink {
    /** Matters only for records that a failure left unsent; all others were flushed. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Producer<byte[], byte[]> producer;

    Plain(Properties configs) {
      producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    public void send(ProducerRecord<byte[], byte[]> record, Consumer<@Nullable Exception> outcome) {
      var _ = producer.send(record, (metadata, error) -> outcome.accept(error));
    }

    @Override
    public void flush() {
      producer.flush();
    }

    @Override
    public void close() {
      producer.close(CLOSE_TIMEOUT);
    }
  }

  /** Prints a token per record in input order, up to the first failure. */
  final class WithTokens implements RecordSink {
    private static final int MAX_PENDING = 10_000;

    private final TidemarkClient client;
    private final Deque<Write> pending = new ArrayDeque<>();
    private boolean failed;

    private record Write(CompletableFuture<Token> token, Consumer<@Nullable Exception> outcome) {}

    WithTokens(Properties configs) {
      this.client = TidemarkClient.connect(Utils.propsToMap(configs));
    }

    @Override
    public void send(ProducerRecord<byte[], byte[]> record, Consumer<@Nullable Exception> outcome) {
      pending.add(new Write(client.send(record), outcome));
      if (pending.size() == MAX_PENDING || pending.getLast().token().isCompletedExceptionally()) {
        flush();
      }
    }

    @Override
    public void flush() {
      while (!pending.isEmpty()) {
        Write write = pending.remove();
        try {
          Token token = write.token().join();
          if (!failed) {
            System.out.println(token);
          }
          write.outcome().accept(null);
        } catch (CompletionException e) {
          failed = true;
          write.outcome().accept(e.getCause() instanceof Exception cause ? cause : e);
        }
      }
    }

    @Override
    public void close() {
      client.close();
    }
  }
}

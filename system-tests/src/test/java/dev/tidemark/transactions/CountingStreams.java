package dev.tidemark.transactions;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

/**
 * A Kafka Streams application with {@code exactly_once_v2} by default. It counts records by key
 * through a repartition topic and a state store, and writes {@code KEY=COUNT} for every update.
 */
public final class CountingStreams implements AutoCloseable {
  private final KafkaStreams streams;
  private volatile Throwable failure;

  public CountingStreams(Map<String, ?> client, String source, String target, Path stateDirectory) {
    StreamsBuilder topology = new StreamsBuilder();
    topology.stream(source, Consumed.with(Serdes.String(), Serdes.String()))
        .groupBy((key, value) -> key, Grouped.with(Serdes.String(), Serdes.String()))
        .count()
        .toStream()
        .mapValues((key, count) -> key + "=" + count)
        .to(target, Produced.with(Serdes.String(), Serdes.String()));
    Properties config = new Properties();
    config.putAll(client);
    config.put("application.id", target);
    config.putIfAbsent("processing.guarantee", "exactly_once_v2");
    config.put("statestore.cache.max.bytes", 0);
    config.put("state.dir", stateDirectory.toString());
    streams = new KafkaStreams(topology.build(), config);
    streams.setUncaughtExceptionHandler(cause -> {
      failure = cause;
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
  }

  public void requireRunning() {
    if (failure != null) {
      throw new AssertionError("The Streams application has failed", failure);
    }
  }

  @Override
  public void close() {
    streams.close(Duration.ofSeconds(10));
  }
}

package dev.tidemark.testkit;

import java.lang.reflect.Parameter;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext.Store;

/**
 * The clients that were injected into a test, which are closed when it ends. Only this class and
 * {@link TidemarkClients} need kafka-clients; they use the test's version.
 */
@SuppressWarnings("deprecation") // older JUnit 5 versions lack the replacement
final class InjectedClients implements Store.CloseableResource, AutoCloseable {
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final Deque<Runnable> closes = new ArrayDeque<>();

  /**
   * Returns the clients of one test or class. Keyed by owner, because a store also returns its
   * parents' values.
   */
  static InjectedClients of(Store store, String owner) {
    return store.getOrComputeIfAbsent(owner, key -> new InjectedClients(), InjectedClients.class);
  }

  /** Creates a client of the parameter's type. */
  synchronized Object open(Parameter parameter, TidemarkCluster cluster) {
    if (Admin.class.isAssignableFrom(parameter.getType())) {
      Admin admin = AdminClient.create(cluster.clientProps());
      closes.push(() -> admin.close(CLOSE_TIMEOUT));
      return admin;
    }
    Serde<?> key = serde(parameter, 0);
    Serde<?> value = serde(parameter, 1);
    if (Producer.class.isAssignableFrom(parameter.getType())) {
      Producer<?, ?> producer =
          new KafkaProducer<>(
              TidemarkClients.producerProps(cluster), key.serializer(), value.serializer());
      closes.push(() -> producer.close(CLOSE_TIMEOUT));
      return producer;
    }
    Map<String, Object> config =
        TidemarkClients.consumerProps(cluster, "test-" + UUID.randomUUID());
    KafkaConsumer<?, ?> consumer =
        new KafkaConsumer<>(config, key.deserializer(), value.deserializer());
    closes.push(consumer::close);
    return consumer;
  }

  /** Returns the String serde, unless the type argument requires another. */
  private static Serde<?> serde(Parameter parameter, int index) {
    Type type =
        parameter.getParameterizedType() instanceof ParameterizedType generic
            ? generic.getActualTypeArguments()[index]
            : Object.class;
    if (type instanceof ParameterizedType generic) {
      type = generic.getRawType();
    }
    if (!(type instanceof Class<?> named) || named.isAssignableFrom(String.class)) {
      return Serdes.String();
    }
    try {
      return Serdes.serdeFrom(named);
    } catch (IllegalArgumentException noBuiltInSerde) {
      return onlyNulls(named);
    }
  }

  /**
   * A serde that accepts only null. It fails on use rather than on injection, because any key type
   * works for records without keys.
   */
  private static Serde<Object> onlyNulls(Class<?> type) {
    UnaryOperator<@Nullable Object> requireNull =
        data -> {
          if (data != null) {
            throw new SerializationException(
                "Kafka has no serde for %s; create this client yourself, with TidemarkClients.producerProps or consumerProps"
                    .formatted(type.getName()));
          }
          return null;
        };
    return Serdes.serdeFrom(
        (topic, data) -> (byte[]) requireNull.apply(data),
        (topic, bytes) -> requireNull.apply(bytes));
  }

  @Override
  public synchronized void close() {
    closes.forEach(Runnable::run);
    closes.clear();
  }
}

package dev.tidemark.transactions;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

/** Copies a topic in Spring Kafka's container transactions, and rolls every seventh one back. */
final class SpringCopier implements AutoCloseable {
  private final DefaultKafkaProducerFactory<String, String> producers;
  private final KafkaMessageListenerContainer<String, String> container;
  private final AtomicInteger transactions = new AtomicInteger();

  SpringCopier(String bootstrap, String source, String target) {
    producers =
        new DefaultKafkaProducerFactory<>(
            Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix(target + "-");
    KafkaTemplate<String, String> template = new KafkaTemplate<>(producers);
    ContainerProperties properties = new ContainerProperties(source);
    properties.setGroupId(target);
    properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    properties.setMessageListener(
        (BatchMessageListener<String, String>)
            records -> {
              for (ConsumerRecord<String, String> record : records) {
                var _ = template.send(target, record.key(), record.value());
              }
              if (transactions.incrementAndGet() % 7 == 0) {
                template.flush();
                throw new IllegalStateException("a planned rollback");
              }
            });
    Map<String, Object> consumer =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "auto.offset.reset",
            "earliest",
            "isolation.level",
            "read_committed");
    container =
        new KafkaMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                consumer, new StringDeserializer(), new StringDeserializer()),
            properties);
    container.setAfterRollbackProcessor(
        new DefaultAfterRollbackProcessor<>(new FixedBackOff(0, FixedBackOff.UNLIMITED_ATTEMPTS)));
    container.start();
  }

  int rollbacks() {
    return transactions.get() / 7;
  }

  @Override
  public void close() {
    container.stop();
    producers.destroy();
  }
}

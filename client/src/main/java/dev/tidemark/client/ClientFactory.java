package dev.tidemark.client;

import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates the Kafka clients through which the library reaches a cluster. */
interface ClientFactory {
  ClientFactory KAFKA =
      new ClientFactory() {
        @Override
        public Admin admin(Map<String, Object> configs) {
          return Admin.create(configs);
        }

        @Override
        public Producer<byte[], byte[]> producer(Map<String, Object> configs) {
          return new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        }

        @Override
        public Consumer<byte[], byte[]> consumer(Map<String, Object> configs) {
          return new KafkaConsumer<>(
              configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
      };

  Admin admin(Map<String, Object> configs);

  Producer<byte[], byte[]> producer(Map<String, Object> configs);

  Consumer<byte[], byte[]> consumer(Map<String, Object> configs);
}

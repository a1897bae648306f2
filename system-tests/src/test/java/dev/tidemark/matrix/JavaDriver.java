package dev.tidemark.matrix;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The driver of an {@link Application} for kafka-clients. It may use only the API of 3.4. */
final class JavaDriver {
  private JavaDriver() {}

  static void main(String[] arguments) throws IOException {
    String servers = arguments[0];
    List<String> topics = List.of(arguments).subList(1, arguments.length);
    IO.println("version " + version());
    Thread.ofPlatform().daemon().start(() -> produce(servers, topics.getFirst()));
    consume(servers, topics);
  }

  private static String version() throws IOException {
    try (InputStream in =
        KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      Properties build = new Properties();
      build.load(in);
      return build.getProperty("version");
    }
  }

  private static void produce(String servers, String topic) {
    Map<String, Object> configs = Map.of("bootstrap.servers", servers);
    var producer = new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer());
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .map(line -> line.split(" ", -1))
        .forEach(words -> {
          String key = words[1];
          var record = new ProducerRecord<>(topic, Integer.valueOf(words[0]), key, key);
          var _ =
              producer.send(
                  record,
                  (_, error) -> {
                    if (error == null) {
                      IO.println("acked " + key);
                    } else {
                      System.err.println(key + " " + error);
                    }
                  });
        });
    System.exit(0);
  }

  private static void consume(String servers, List<String> topics) {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            servers,
            "group.id",
            topics.getFirst(),
            "auto.offset.reset",
            "earliest");
    var consumer = new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(topics);
    while (true) {
      for (var one : consumer.poll(Duration.ofSeconds(1))) {
        IO.println(
            "read " + one.topic() + " " + one.partition() + " " + one.offset() + " " + one.key());
      }
    }
  }
}

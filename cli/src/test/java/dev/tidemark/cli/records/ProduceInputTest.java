package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.node.BrokerProcess;
import java.io.ByteArrayInputStream;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProduceInputTest {
  @TempDir static Path folder;
  private static BrokerProcess broker;

  @BeforeAll
  static void start() throws Exception {
    broker =
        BrokerProcess.start(
            Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", folder.toString()), true);
  }

  @AfterAll
  static void stop() throws Exception {
    broker.stop();
  }

  private static CommandUnderTest run(byte[] input, String command) {
    String line = command + " --bootstrap-server 127.0.0.1:" + broker.port();
    return CommandUnderTest.run(new ByteArrayInputStream(input), line.split(" "));
  }

  private static List<String> consume(String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            Map.of(
                "bootstrap.servers", "127.0.0.1:" + broker.port(), "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        consumer
            .poll(Duration.ofMillis(100))
            .forEach(record -> records.add(record.key() + "=" + record.value()));
      }
    }
    return records;
  }

  @Test
  void blankLinesAreSkippedWhenRecordsHaveKeys() {
    CommandUnderTest produced =
        run("a:1\r\n \r\nb:2\r\n\r\n".getBytes(UTF_8), "produce keyed --key-separator :");

    assertThat(produced.requireSuccess().err()).contains("2 records written");
    assertThat(consume("keyed")).containsExactly("a=1", "b=2");
  }

  @Test
  void aByteOrderMarkIsNotPartOfTheFirstRecord() {
    run("\uFEFFa\r\n\r\nb".getBytes(UTF_8), "produce plain").requireSuccess();

    assertThat(consume("plain")).containsExactly("null=a", "null=", "null=b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void utf16IsRejectedInsteadOfBeingSplitInsideCharacters(Charset charset) {
    run("\uFEFFa\r\nb\r\n".getBytes(charset), "produce wide").requireRejected(1, "UTF-16", "iconv");
  }
}

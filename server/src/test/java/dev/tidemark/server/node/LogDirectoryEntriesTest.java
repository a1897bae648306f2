package dev.tidemark.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Shard;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.LogLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Names in a log directory on a real file system: the longest ones, and foreign ones. */
class LogDirectoryEntriesTest {
  @TempDir Path root;
  private BrokerProcess broker;

  @AfterEach
  void stop() throws Exception {
    if (broker != null) {
      broker.stop();
      broker = null;
    }
  }

  @Test
  void aTopicWithTheLongestNameIsDeletedAndCreatedAgain() throws Exception {
    String topic = "x".repeat(249);
    start("a");
    assertThat(produce(topic)).isZero();

    try (Admin admin = Admin.create(client())) {
      admin.deleteTopics(List.of(topic)).all().get();
    }

    assertThat(produce(topic)).isZero();
    Await.until(
        "the old files to go",
        () ->
            new FileDirectory(root.resolve("a"))
                .list().stream().noneMatch(name -> name.endsWith("-delete")));
  }

  @Test
  void copiesAndForeignDirectoriesAreNamedAndLeftAlone() throws Exception {
    List<String> names =
        List.of(
            "t-0.bak",
            "t-0-20240101",
            "t-00",
            "t-99999999999",
            "old-t-0",
            "to-delete",
            "my-future",
            "my-losttails");
    start("a");
    produce("t");
    stop();
    for (String name : names) {
      Path copy = Files.createDirectory(root.resolve("a").resolve(name));
      Files.copy(root.resolve("a/t-0/partition.metadata"), copy.resolve("partition.metadata"));
      Files.writeString(copy.resolve("notes"), name);
    }

    try (LogLines log = new LogLines()) {
      start("a");
      assertThat(produce("t")).isEqualTo(1);
      for (String name : names) {
        assertThat(root.resolve("a").resolve(name).resolve("notes")).hasContent(name);
        assertThat(log.with("/" + name + " ")).singleElement().asString().contains("left alone");
      }
    }
  }

  @Test
  void aVolumeWithASnapshotDirectoryOrTheLaunchersCacheIsFormatted() throws Exception {
    Files.createDirectories(root.resolve("a/.cache/tidemark"));
    Files.createDirectories(root.resolve("a/.snapshot"));
    start("a");
    assertThat(produce("t")).isZero();
  }

  @Test
  void reorderedLogDirsAreRejectedWithTheOrderThatWorks() throws Exception {
    start("a", "b");
    stop();
    assertThatThrownBy(() -> start("b", "a"))
        .hasMessageContaining("put " + root.resolve("a") + " first in log.dirs");
  }

  @Test
  void anExceptionInAStartupEventFailsStartup() {
    Embedding failing =
        new Embedding() {
          @Override
          public Shard dataShard(Shard shard) {
            shard.execute(() -> {
              throw new IllegalStateException("planted");
            });
            return shard;
          }
        };
    assertThatThrownBy(
            () -> broker = BrokerProcess.start(config("a"), FormatOptions.DEFAULTS, failing))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("planted");
  }

  private void start(String... directories) throws Exception {
    broker = BrokerProcess.start(config(directories), true);
  }

  private Map<String, String> config(String... directories) {
    return Map.of(
        "listeners",
        "PLAINTEXT://127.0.0.1:0",
        "log.segment.delete.delay.ms",
        "0",
        "log.dirs",
        Stream.of(directories)
            .map(name -> root.resolve(name).toString())
            .collect(Collectors.joining(",")));
  }

  private Map<String, Object> client() {
    return Map.of("bootstrap.servers", "127.0.0.1:" + broker.port());
  }

  private long produce(String topic) throws Exception {
    try (var producer =
        new KafkaProducer<>(client(), new StringSerializer(), new StringSerializer())) {
      return producer.send(new ProducerRecord<>(topic, "v")).get().offset();
    }
  }
}

package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A distributed Kafka Connect worker that copies a file through a topic, with a source and a sink
 * connector. Either would repeat lines if it lost its offsets.
 */
final class ConnectWorker implements AutoCloseable {
  static final List<String> TOPICS =
      List.of("lines", "connect-config", "connect-offset", "connect-status");
  private static final List<String> ARTIFACTS =
      List.of("org.apache.kafka:connect-runtime:3.9.1", "org.apache.kafka:connect-file:3.9.1");

  private final Path input;
  private final Path output;
  private final Path config;
  private final String url;
  private final JavaProgram worker;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private int lines;

  ConnectWorker(Path directory) throws Exception {
    input = Files.createFile(directory.resolve("input.txt"));
    output = Files.createFile(directory.resolve("output.txt"));
    config = directory.resolve("worker.properties");
    url = "http://127.0.0.1:" + FreePorts.take(1).get(0);
    worker =
        new JavaProgram(
            directory.resolve("worker.log"),
            MavenClassPath.of(ARTIFACTS),
            "org.apache.kafka.connect.cli.ConnectDistributed",
            config.toString());
  }

  /** Starts the process without waiting until it serves. */
  void start(Map<String, String> client) throws IOException {
    Map<String, String> configs = new HashMap<>();
    for (String prefix : List.of("", "producer.", "consumer.", "admin.")) {
      client.forEach((key, value) -> configs.put(prefix + key, value));
    }
    for (String store : List.of("config", "offset", "status")) {
      configs.put(store + ".storage.topic", "connect-" + store);
      configs.put(store + ".storage.replication.factor", "1");
    }
    configs.put("group.id", "connect");
    configs.put("listeners", url);
    configs.put("key.converter", "org.apache.kafka.connect.storage.StringConverter");
    configs.put("value.converter", "org.apache.kafka.connect.storage.StringConverter");
    configs.put("offset.flush.interval.ms", "500");
    configs.put("task.shutdown.graceful.timeout.ms", "60000"); // for the last offsets
    configs.put("plugin.discovery", "service_load"); // spares a scan of all classes
    JavaProgram.writeProperties(config, configs);
    worker.start();
  }

  void createConnectors() throws Exception {
    create("FileStreamSource", "topic", input);
    create("FileStreamSink", "topics", output);
  }

  private void create(String type, String topicKey, Path file) throws Exception {
    String body =
        new ObjectMapper()
            .writeValueAsString(
                Map.of("connector.class", type, topicKey, TOPICS.get(0), "file", file.toString()));
    var request =
        HttpRequest.newBuilder(URI.create(url + "/connectors/" + type + "/config"))
            .header("Content-Type", "application/json")
            .timeout(Duration.ofSeconds(60))
            .PUT(HttpRequest.BodyPublishers.ofString(body))
            .build();
    worker.await(
        "the connector " + type,
        () ->
            http.sendAsync(request, HttpResponse.BodyHandlers.discarding()).get().statusCode() / 100
                == 2);
  }

  void appendLines() throws IOException {
    Files.write(
        input,
        Stream.generate(() -> "line " + lines++).limit(10).toList(),
        StandardOpenOption.APPEND);
  }

  /** Waits for the last line, and requires each line once. */
  void awaitCopy() throws Exception {
    String last = "line " + (lines - 1);
    worker.await(last, () -> Files.readAllLines(output).contains(last));
    assertThat(output).hasSameTextualContentAs(input);
  }

  void stop() throws Exception {
    worker.stop();
  }

  @Override
  public void close() {
    worker.close();
  }
}

package dev.tidemark.matrix;

import static java.util.stream.Collectors.joining;

import dev.tidemark.differential.KafkaUnderTest;
import dev.tidemark.migration.JavaProgram;
import dev.tidemark.process.LinkedNetwork;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;

/** A cluster of Apache Kafka, with Tidemark's default min ISR. */
final class KafkaNodes implements Cluster {
  private final LinkedNetwork links = new LinkedNetwork(NODES.size());
  private final List<JavaProgram> nodes = new ArrayList<>();
  private final Admin admin;

  /** Starts the nodes without waiting until they serve. */
  KafkaNodes(Path directory, Path output) throws Exception {
    Uuid clusterId = Uuid.randomUuid();
    String voters =
        NODES.stream()
            .map(id -> "%d@%s:%s".formatted(id, links.controller(id), Uuid.randomUuid()))
            .collect(joining(","));
    // On this class path Kafka logs through the JDK, which would slow it down at the level INFO.
    Path logging =
        JavaProgram.writeProperties(
            directory.resolve("logging.properties"),
            Map.of("handlers", "java.util.logging.ConsoleHandler", ".level", "WARNING"));
    for (int id : NODES) {
      Path data = directory.resolve("data-" + id);
      KafkaUnderTest.format(data, id, clusterId, voters);
      Path config = Files.writeString(directory.resolve(id + ".properties"), configs(id, data));
      nodes.add(
          new JavaProgram(
              Files.writeString(output.resolve("node-" + id + ".log"), ""),
              System.getProperty("java.class.path"),
              links.hostsOption(id),
              "-Djava.util.logging.config.file=" + logging,
              "kafka.Kafka",
              config.toString()));
    }
    for (int id : NODES) {
      start(id);
    }
    // With the default strategy, the client would spin and log until a broker listens.
    admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                bootstrap(),
                "metadata.recovery.strategy",
                "none",
                "request.timeout.ms",
                10_000));
  }

  void awaitReady() throws Exception {
    Await.until(
        "Kafka's brokers", () -> admin.describeCluster().nodes().get().size() == NODES.size());
  }

  private String configs(int id, Path data) {
    String key = "advertised.listeners=";
    return links.properties(id).replace(key, key + "PLAINTEXT://" + links.clients(id) + ",")
        + SHARED_CONFIGS
        + """
        node.id=%d
        log.dirs=%s
        process.roles=broker,controller
        controller.listener.names=CONTROLLER
        min.insync.replicas=2
        """
            .formatted(id, data);
  }

  @Override
  public String bootstrap() {
    return NODES.stream().map(links::clients).collect(joining(","));
  }

  @Override
  public Admin admin() {
    return admin;
  }

  @Override
  public LinkedNetwork links() {
    return links;
  }

  @Override
  public void start(int id) throws IOException {
    links.starting(id);
    nodes.get(id - 1).start();
  }

  @Override
  public void stop(int id) throws Exception {
    nodes.get(id - 1).stop();
    links.ended(id);
  }

  @Override
  public void kill(int id) {
    nodes.get(id - 1).close();
    links.ended(id);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    nodes.forEach(JavaProgram::close);
    links.close();
  }
}

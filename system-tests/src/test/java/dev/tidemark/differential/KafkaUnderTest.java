package dev.tidemark.differential;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.MetadataVersion;
import org.jspecify.annotations.Nullable;

/** Apache Kafka's broker as a process: one node that is also its controller. */
public final class KafkaUnderTest implements AutoCloseable {
  private final Path folder;
  private final int port;
  private @Nullable Peer running;

  private KafkaUnderTest(Path folder, int port) {
    this.folder = folder;
    this.port = port;
  }

  /** Starts a broker that runs until the returned peer is closed. */
  static Peer start(Path folder, Map<String, String> shared) throws Exception {
    return format(folder, shared).start();
  }

  /** Formats a broker that can be started repeatedly. */
  static KafkaUnderTest format(Path folder, Map<String, String> shared) throws Exception {
    return format(folder, shared, Peer.freePort(), Peer.freePort());
  }

  /** Formats a broker with the given ports; {@code shared} may replace the listeners. */
  static KafkaUnderTest format(
      Path folder, Map<String, String> shared, int port, int controllerPort) throws Exception {
    KafkaUnderTest kafka = new KafkaUnderTest(folder, port);
    format(kafka.data(), controllerPort);
    Files.writeString(
        folder.resolve("server.properties"), config(kafka.data(), port, controllerPort, shared));
    return kafka;
  }

  Path data() {
    return folder.resolve("data");
  }

  int port() {
    return port;
  }

  String bootstrap() {
    return "127.0.0.1:" + port;
  }

  /** Starts the process without waiting until it serves. */
  Peer start() throws IOException {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx384m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xshare:auto",
            "-cp",
            System.getProperty("java.class.path"),
            "kafka.Kafka",
            folder.resolve("server.properties").toString());
    Peer started = Peer.start("Apache Kafka", new ProcessBuilder(command), folder, port);
    running = started;
    return started;
  }

  /** Kills the process, as kill -9 does. */
  void kill() throws InterruptedException {
    if (running != null) {
      int _ = running.process().destroyForcibly().waitFor();
    }
  }

  /** Shuts the broker down cleanly. */
  void stop() {
    if (running != null) {
      running.close();
    }
  }

  @Override
  public void close() {
    try {
      kill();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static String config(
      Path data, int port, int controllerPort, Map<String, String> shared) {
    StringBuilder text = new StringBuilder();
    text.append("process.roles=broker,controller\n");
    text.append("controller.listener.names=CONTROLLER\n");
    text.append("listeners=PLAINTEXT://127.0.0.1:").append(port);
    text.append(",CONTROLLER://127.0.0.1:").append(controllerPort).append('\n');
    text.append("controller.quorum.bootstrap.servers=127.0.0.1:")
        .append(controllerPort)
        .append('\n');
    text.append("log.dirs=").append(data).append('\n');
    shared.forEach((key, value) -> text.append(key).append('=').append(value).append('\n'));
    return text.toString();
  }

  /** Formats the log directory of node 1, the only voter. */
  public static void format(Path data, int controllerPort) throws Exception {
    format(data, 1, Uuid.randomUuid(), "1@127.0.0.1:" + controllerPort + ":" + Uuid.randomUuid());
  }

  /** Formats the log directory of a voter. {@code voters} is as for --initial-controllers. */
  public static void format(Path data, int id, Uuid clusterId, String voters) throws Exception {
    Formatter formatter =
        new Formatter()
            .setPrintStream(
                new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8))
            .setNodeId(id)
            .setClusterId(clusterId.toString())
            .addDirectory(data.toString())
            .setMetadataLogDirectory(data.toString())
            .setReleaseVersion(MetadataVersion.LATEST_PRODUCTION)
            .setControllerListenerName("CONTROLLER")
            .setHasDynamicQuorum(true)
            .setInitialControllers(DynamicVoters.parse(voters));
    Files.createDirectories(data);
    formatter.run();
  }
}

package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@code tidemark server} process of the release: one combined node of a cluster. */
public final class NodeUnderTest {
  private static final int TIMEOUT_SECONDS = 120;
  private static final int KILLED_BY_SIGTERM = 143;
  private static final String READY = "is ready";
  private static final Pattern HTTP_PORT = Pattern.compile("HTTP port (\\d+)\\D");

  private final int id;
  private final NodeNetwork network;
  private final Path folder;
  private final Path config;
  private final Path log;
  private String jvmOptions = "";
  private Installation installation = Installation.get();
  private volatile int logBefore;
  private volatile boolean frozen;
  private @Nullable Process process;
  private @Nullable LoopVolume volume;

  /**
   * Creates a node.
   *
   * @param more lines for its server.properties, in which {@code {id}} stands for its id and {@code
   *     {data}} for its {@link #dataDir}
   */
  NodeUnderTest(int id, Path folder, NodeNetwork network, String more) throws IOException {
    this.id = id;
    this.network = network;
    this.folder = folder;
    this.config = folder.resolve("server.properties");
    this.log = folder.resolve("log");
    Files.writeString(log, "");
    Files.writeString(
        config,
        """
        node.id=%d
        process.roles=broker,controller
        controller.listener.names=CONTROLLER
        log.dirs=%s
        %s%s
        """
            .formatted(
                id,
                dataDir(),
                network.properties(id),
                more.replace("{id}", "" + id).replace("{data}", dataDir().toString())));
  }

  /** Creates a standalone node. Later lines of a properties file override earlier ones. */
  static NodeUnderTest standalone(Installation installation, NodeNetwork network, String more)
      throws Exception {
    String config =
        "listeners=PLAINTEXT://%s\ncontroller.quorum.bootstrap.servers=\ncontroller.listener.names=\n"
            .formatted(network.clients(1));
    NodeUnderTest node =
        new NodeUnderTest(1, installation.newDirectory("node"), network, config + more);
    node.install(installation);
    node.format(List.of());
    return node;
  }

  long pid() {
    return running().pid();
  }

  /** Chooses the distribution that formats and starts this node from now on. */
  public void install(Installation next) {
    installation = next;
  }

  public int id() {
    return id;
  }

  /** Where clients connect: host and port. */
  public String bootstrap() {
    return network.clients(id);
  }

  /** The schema registry's port, as the latest start has printed it. */
  int schemasPort() throws IOException {
    return Integer.parseInt(
        log().substring(logBefore).replaceFirst("(?s).*schema registry port (\\d+).*", "$1"));
  }

  /** The HTTP listener's host and port, once the latest start has printed them. */
  public Optional<String> httpAddress() throws IOException {
    Matcher port = HTTP_PORT.matcher(log().substring(logBefore));
    return port.find() ? Optional.of("127.0.0.1:" + port.group(1)) : Optional.empty();
  }

  public Path dataDir() {
    return folder.resolve("data");
  }

  /** Puts the {@link #dataDir} on a volume of its own. Call before the node is formatted. */
  void mount(LoopVolume.FileSystem type) throws Exception {
    volume = new LoopVolume(type, dataDir());
  }

  /** The {@link #dataDir}, as this JVM can reach it even if it is on a volume. */
  Path files() {
    return volume == null ? dataDir() : volume.root();
  }

  LoopVolume volume() {
    return Objects.requireNonNull(volume, "the node has no volume");
  }

  void releaseVolume() {
    if (volume != null) {
      volume.close();
      volume = null;
    }
  }

  private ProcessBuilder onVolume(ProcessBuilder command) {
    return volume == null ? command : volume.enter(command);
  }

  /** The directories in its {@code log.dirs}. */
  public List<Path> logDirectories() throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(config)));
    return Stream.of(properties.getProperty("log.dirs").split(",", -1)).map(Path::of).toList();
  }

  void format(String clusterId, String controllers) throws Exception {
    format(List.of("--cluster-id", clusterId, "--initial-controllers", controllers));
  }

  void format(List<String> options) throws Exception {
    ProcessBuilder command =
        installation.command(Map.of(), "format", "--config", config.toString());
    command.command().addAll(options);
    Ran.of(onVolume(command), "").requireSuccess();
  }

  /** Runs {@code tidemark format}, which may fail. */
  Ran formatWith(String clusterId, String... options) throws Exception {
    ProcessBuilder command =
        installation.command(
            Map.of(), "format", "--config", config.toString(), "--cluster-id", clusterId);
    command.command().addAll(List.of(options));
    return Ran.of(command, "");
  }

  /** Adds lines to its server.properties, which override earlier ones from the next start on. */
  public void configure(String lines) throws IOException {
    Files.writeString(config, lines, StandardOpenOption.APPEND);
  }

  /** Applies from the next start on. */
  void addJvmOptions(String options) {
    jvmOptions += " " + options;
  }

  Path config() {
    return config;
  }

  /** Starts the process without waiting until it serves. */
  public void start() throws IOException {
    start(command -> {});
  }

  /** Starts the process with a changed command or environment. */
  void start(Consumer<ProcessBuilder> change) throws IOException {
    assertThat(isRunning()).as("node %d runs", id).isFalse();
    logBefore = log().length();
    frozen = false;
    network.starting(id);
    ProcessBuilder command =
        installation
            .command(network.environment(id), "server", "--config", config.toString())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    command.environment().merge("TIDEMARK_JVM_OPTS", jvmOptions, String::concat);
    change.accept(command);
    process = onVolume(command).start();
  }

  /** Waits for the ready line. */
  public void awaitReady() throws Exception {
    long giveUpNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (!hasLoggedReady()) {
      assertThat(System.nanoTime()).as("node %d: %s", id, log()).isLessThan(giveUpNs);
      assertThat(running().waitFor(50, TimeUnit.MILLISECONDS))
          .as("node %d has ended: %s", id, log())
          .isFalse();
    }
  }

  private boolean hasLoggedReady() throws IOException {
    return log().substring(logBefore).contains(READY);
  }

  /** The output of all of this node's runs. */
  String log() throws IOException {
    return Files.readString(log);
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  boolean isResponsive() {
    return isRunning() && !frozen && (volume == null || !volume.isFrozen());
  }

  private Process running() {
    Process started = process;
    if (started == null) {
      throw new IllegalStateException("node " + id + " was not started");
    }
    return started;
  }

  /** Kills the process, as kill -9 does. Does nothing if it is not running. */
  public void kill() throws InterruptedException {
    if (process != null) {
      assertThat(process.destroyForcibly().waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      network.ended(id);
    }
  }

  /** Sends SIGTERM. The exit code must be 0, unless the node was not serving yet. */
  public void stop() throws Exception {
    boolean serves = hasLoggedReady();
    running().destroy();
    assertThat(running().waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .as("node %d stops in time: %s", id, log())
        .isTrue();
    network.ended(id);
    if (serves || running().exitValue() != KILLED_BY_SIGTERM) {
      assertThat(running().exitValue()).as("node %d: %s", id, log()).isZero();
    }
  }

  /** Suspends the process until {@link #thaw}. */
  public void freeze() throws Exception {
    frozen = true;
    signal("STOP");
  }

  public void thaw() throws Exception {
    signal("CONT");
    frozen = false;
  }

  private void signal(String name) throws Exception {
    Ran.of(new ProcessBuilder("kill", "-" + name, String.valueOf(running().pid())), "")
        .requireSuccess();
  }
}

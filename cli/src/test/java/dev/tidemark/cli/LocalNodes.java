package dev.tidemark.cli;

import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.JoiningStart;
import dev.tidemark.server.node.LocalSecurity;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** Real nodes in this process, each with a config file. The first ones are static voters. */
public final class LocalNodes implements AutoCloseable {
  private static final int MAX_NODES = 5;

  private final Path directory;
  private final int voters;
  private final List<Integer> ports = FreePorts.take(2 * MAX_NODES);
  private final Map<Integer, Map<String, String>> configs = new TreeMap<>();
  private final Map<Integer, BrokerProcess> running = new ConcurrentSkipListMap<>();
  private final List<Process> processes = new ArrayList<>();
  private FormatOptions format =
      new FormatOptions(Uuid.randomUuid().toString(), FormatOptions.Voters.DEFAULT, "");
  private LocalSecurity security;

  public LocalNodes(Path directory, int voters) throws IOException {
    this.directory = directory;
    this.voters = voters;
  }

  /** Turns on TLS, SCRAM and ACLs, with the users admin and alice. Call first. */
  public LocalNodes secured() throws IOException {
    security = new LocalSecurity(directory.resolve("security"), List.of("alice"));
    format = security.withUsers(format);
    return this;
  }

  /** A node's configs, which may be changed for its next start. */
  public Map<String, String> config(int id) {
    if (!configs.containsKey(id)) {
      Map<String, String> config = new TreeMap<>();
      configs.put(id, config);
      config.put("node.id", String.valueOf(id));
      config.put("log.dirs", directory.resolve("node-" + id).toString());
      config.put("process.roles", "broker");
      config.put("listeners", (security == null ? "PLAINTEXT://" : "SASL_SSL://") + address(id));
      config.put("controller.listener.names", "CONTROLLER");
      config.put(
          "controller.quorum.voters",
          IntStream.rangeClosed(1, voters)
              .mapToObj(voter -> voter + "@" + controllerAddress(voter))
              .collect(Collectors.joining(",")));
      config.put("offsets.topic.num.partitions", "2");
      if (security != null) {
        config.put("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:SSL");
        config.putAll(security.nodeConfigs());
        config.putAll(security.saslConfigs("SASL_SSL"));
      }
      if (id <= voters) {
        addControllerRole(id);
      }
    }
    return configs.get(id);
  }

  public void addControllerRole(int id) {
    config(id).put("process.roles", "broker,controller");
    config(id).merge("listeners", ",CONTROLLER://" + controllerAddress(id), String::concat);
  }

  public void makeControllerOnly(int id) {
    config(id).put("process.roles", "controller");
    config(id).put("listeners", "CONTROLLER://" + controllerAddress(id));
  }

  public String address(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  public String controllerAddress(int id) {
    return "127.0.0.1:" + ports.get(MAX_NODES + id - 1);
  }

  public Path logDir(int id) {
    return Path.of(config(id).get("log.dirs"));
  }

  /** Gives a stopped node an empty log directory. */
  public void replaceDisk(int id) {
    config(id).merge("log.dirs", "-new", String::concat);
  }

  public Path configFile(int id) throws IOException {
    return store("node-" + id, config(id));
  }

  private Path store(String name, Map<String, String> values) throws IOException {
    Properties properties = new Properties();
    properties.putAll(values);
    Path file = directory.resolve(name + ".properties");
    try (Writer out = Files.newBufferedWriter(file)) {
      properties.store(out, null);
    }
    return file;
  }

  /** Starts the nodes together, since a voter's start waits for a majority. */
  public void start(int... ids) {
    Arrays.stream(ids).forEach(this::config);
    CompletableFuture.allOf(
            Arrays.stream(ids)
                .mapToObj(id ->
                    ClusterCalls.async(() ->
                        running.put(
                            id,
                            BrokerProcess.start(
                                JoiningStart.prepare(config(id), List.of()),
                                id <= voters ? format : format.withScram(List.of())))))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  /** Runs a {@code server} command line in a process of its own, since it does not return. */
  public void launch(int id, String line) throws IOException {
    config(id).keySet().removeAll(List.of("node.id", "controller.quorum.voters"));
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Tidemark.class.getName()));
    command.addAll(List.of(line.replace("FILE", configFile(id).toString()).split(" ")));
    processes.add(
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start());
  }

  public BrokerProcess node(int id) {
    return running.get(id);
  }

  public void stop(int id) throws Exception {
    running.remove(id).stop();
  }

  public void kill(int... ids) throws IOException, InterruptedException {
    Arrays.stream(ids).mapToObj(running::get).forEach(BrokerProcess::crash);
    for (int id : ids) {
      running.remove(id).kill();
    }
  }

  /** Runs a command line on a node's machine, where FILE is its config file. */
  public CommandUnderTest runOn(int id, String line) throws IOException {
    return CommandUnderTest.run(
        InputStream.nullInputStream(), line.replace("FILE", configFile(id).toString()).split(" "));
  }

  /** Waits until the log has the static voters, before which they cannot be changed. */
  public void awaitStoredVoters() throws Exception {
    Await.until(
        "the stored voters",
        () -> !run("quorum").requireSuccess().out().contains(Uuid.ZERO_UUID.toString()));
  }

  /** Runs a command line against the first running broker, with all permissions. */
  public CommandUnderTest run(String line) throws IOException {
    return run(line, "");
  }

  public CommandUnderTest run(String line, String input) throws IOException {
    return runAs(LocalSecurity.ADMIN, line, input);
  }

  public CommandUnderTest runAs(String user, String line, String input) throws IOException {
    String login =
        security == null ? "" : " --command-config " + store(user, security.clientConfigs(user));
    int broker =
        running.keySet().stream()
            .filter(id -> config(id).get("process.roles").contains("broker"))
            .findFirst()
            .orElseThrow();
    return CommandUnderTest.against(address(broker), input, line + login);
  }

  @Override
  public void close() throws IOException {
    try {
      for (Process process : processes) {
        process.destroyForcibly().waitFor();
      }
      kill(running.keySet().stream().mapToInt(id -> id).toArray());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

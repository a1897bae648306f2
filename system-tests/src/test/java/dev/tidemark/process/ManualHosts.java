package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The manual's machines host1 to host5, as processes on loopback ports. It runs only commands that
 * a page contains.
 */
final class ManualHosts implements AutoCloseable {
  private static final int HOSTS = 5;
  private static final Pattern ADDRESS = Pattern.compile("host(\\d):909([23])");

  private final List<Integer> ports = FreePorts.take(2 * HOSTS);
  private final Path directory = Installation.get().newDirectory("hosts");
  private final Map<Integer, Process> running = new TreeMap<>();

  ManualHosts() throws IOException {
    for (int host = 1; host <= HOSTS; host++) {
      String config =
          """
          listeners=PLAINTEXT://:9092,CONTROLLER://:9093
          advertised.listeners=PLAINTEXT://host2:9092,CONTROLLER://host2:9093
          controller.listener.names=CONTROLLER
          log.dirs=/var/lib/tidemark
          """;
      requireIn("run/grow.md", config);
      Files.writeString(
          file(host, ".properties"),
          local(config.replace("://:", "://host2:").replace("host2", "host" + host))
              .replace("/var/lib/tidemark", file(host, "").toString()));
    }
  }

  private static void requireIn(String page, String text) {
    assertThat(Path.of("../docs", page)).content(UTF_8).contains(text);
  }

  private Path file(int host, String suffix) {
    return directory.resolve("host" + host + suffix);
  }

  private String local(String text) {
    return ADDRESS
        .matcher(text)
        .replaceAll(one ->
            "127.0.0.1:"
                + ports.get(
                    2 * Integer.parseInt(one.group(1)) + Integer.parseInt(one.group(2)) - 4));
  }

  /** The client addresses of all hosts, as an application would list them. */
  String servers() {
    return IntStream.rangeClosed(1, HOSTS)
        .mapToObj(host -> local("host" + host + ":9092"))
        .collect(Collectors.joining(","));
  }

  private ProcessBuilder command(int host, String line) {
    Map<String, String> paths =
        Map.of(
            "config/server.properties",
            file(host, ".properties").toString(),
            "/backups/main",
            directory.resolve("backup").toString());
    return Installation.get()
        .command(
            Map.of("TIDEMARK_BOOTSTRAP_SERVER", servers()),
            Stream.of(local(line).split(" "))
                .map(word -> paths.getOrDefault(word, word))
                .toArray(String[]::new));
  }

  /** Runs a command of the page, which must succeed, with further options. */
  Ran run(String page, String line, String... more) throws Exception {
    requireIn(page, "bin/tidemark " + line + "\n");
    ProcessBuilder command = command(1, line);
    command.command().addAll(List.of(more));
    return Ran.of(command, "").requireSuccess();
  }

  /** Starts servers at the same time, and waits until they are ready. */
  void start(String page, String line, int... hosts) throws Exception {
    requireIn(page, "bin/tidemark " + line + "\n");
    for (int host : hosts) {
      running.put(
          host,
          command(host, line)
              .redirectErrorStream(true)
              .redirectOutput(file(host, ".log").toFile())
              .start());
    }
    for (int host : hosts) {
      Await.until(
          "host" + host,
          () ->
              !running.get(host).isAlive()
                  || Files.readString(file(host, ".log")).contains("is ready"));
      assertThat(file(host, ".log")).content().contains("is ready");
    }
  }

  void kill(int host) {
    running.remove(host).destroyForcibly().onExit().join();
  }

  void stop(int host) throws Exception {
    running.get(host).destroy();
    Await.until("the end of host" + host, () -> !running.get(host).isAlive());
    assertThat(running.remove(host).exitValue()).isZero();
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::kill);
  }
}

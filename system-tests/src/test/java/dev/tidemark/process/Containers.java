package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;

/**
 * The services of a Compose file, as processes with the image's config file. A service keeps its
 * name and disk, and gets a new host name at each {@link #up}. Hosts files stand in for DNS. All
 * share one network, so a port is written {@code {SERVICE:PORT}}, and replaced with a free one.
 */
final class Containers implements AutoCloseable {
  private static final String IMAGE_CONFIG =
      "../packaging/src/image/etc/tidemark/server.properties";
  private static final Pattern PORT = Pattern.compile("\\{([\\w-]*):(\\d+)}");
  private static final int MAX_PORTS = 12;

  private final Path directory = Installation.get().newDirectory("containers");

  /** TIDEMARK_JVM_OPTS cannot express a path with spaces. */
  private final Path hostsFiles = Files.createTempDirectory("hosts");

  private final List<Integer> freePorts = FreePorts.take(MAX_PORTS);
  private final Map<String, Integer> ports = new HashMap<>();
  private final Map<String, Map<String, String>> services = new LinkedHashMap<>();
  private final Map<String, Process> running = new LinkedHashMap<>();
  private boolean ownNameIsLocalOnly;
  private int generation;

  Containers() throws IOException {
    Files.setPosixFilePermissions(hostsFiles, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.copy(Path.of(IMAGE_CONFIG), directory.resolve("server.properties"));
  }

  /**
   * Adds a service, or changes its variables. {@code {service}} and {@code {hostname}} stand for
   * its names, {@code {:PORT}} for a port of its own, and an empty value removes a variable.
   */
  void set(String service, String lines) {
    Map<String, String> variables = services.computeIfAbsent(service, name -> new HashMap<>());
    variables.put("KAFKA_LOG_DIRS", disk(service).toString());
    lines.lines().map(line -> line.split("=", 2)).forEach(pair -> variables.put(pair[0], pair[1]));
    variables.values().removeIf(String::isEmpty);
  }

  /** Makes each service resolve its own name to 127.0.1.1, as Debian's installer does. */
  void useDebiansHostsFile() {
    ownNameIsLocalOnly = true;
  }

  Path disk(String service) {
    return directory.resolve(service);
  }

  int port(String service, int port) {
    return ports.computeIfAbsent(service + ":" + port, key -> freePorts.get(ports.size()));
  }

  private String hostName(String service) {
    return "c%08x".formatted((service + generation).hashCode());
  }

  private String expand(String service, String text) {
    return PORT.matcher(text.replace("{service}", service).replace("{hostname}", hostName(service)))
        .replaceAll(one ->
            String.valueOf(
                port(
                    one.group(1).isEmpty() ? service : one.group(1),
                    Integer.parseInt(one.group(2)))));
  }

  /** The JVM takes the first name on the line of the machine's name for its own. */
  private Path writeHosts(String own) throws Exception {
    String machine = Ran.of(new ProcessBuilder("uname", "-n"), "").requireSuccess().out().strip();
    List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
    for (String service : services.keySet()) {
      boolean isOwn = service.equals(own);
      String address = isOwn && ownNameIsLocalOnly ? "127.0.1.1" : "127.0.0." + (10 + lines.size());
      lines.add(String.join(" ", address, hostName(service), service, isOwn ? machine : ""));
    }
    return Files.write(hostsFiles.resolve(own), lines);
  }

  private ProcessBuilder command(String service, String name, String... options) throws Exception {
    Map<String, String> variables = new HashMap<>(services.get(service));
    variables.replaceAll((variable, value) -> expand(service, value));
    variables.put("TIDEMARK_JVM_OPTS", "-Djdk.net.hosts.file=" + writeHosts(service));
    String config = directory.resolve("server.properties").toString();
    ProcessBuilder command =
        Installation.get().command(variables, name, "--config", config, "--env");
    for (String option : options) {
      command.command().add(expand(service, option));
    }
    return command;
  }

  Ran format(String service, String... options) throws Exception {
    return Ran.of(command(service, "format", options), "");
  }

  void allowNewCluster(String service, String... options) throws Exception {
    Ran.of(command(service, "allow-new-cluster", options), "").requireSuccess();
  }

  void formatAll(String... options) throws Exception {
    for (String service : services.keySet()) {
      format(service, options).requireSuccess();
    }
  }

  /** Creates all containers, without waiting for them. */
  void create(String... options) throws Exception {
    generation++;
    for (String service : services.keySet()) {
      running.put(
          service,
          command(service, "server", options)
              .redirectErrorStream(true)
              .redirectOutput(logFile(service).toFile())
              .start());
    }
  }

  /** Creates all containers, and waits until they are ready. */
  void up(String... options) throws Exception {
    create(options);
    for (String service : services.keySet()) {
      String _ = awaitLine(service, "is ready");
    }
  }

  /** Waits for a line with this text in the current container's log, and returns it. */
  String awaitLine(String service, String text) throws Exception {
    Await.until(
        text + " from " + service,
        () -> !running.get(service).isAlive() || log(service).contains(text));
    assertThat(log(service)).contains(text);
    return log(service).lines().filter(line -> line.contains(text)).findFirst().orElseThrow();
  }

  String log(String service) throws IOException {
    return Files.readString(logFile(service));
  }

  private Path logFile(String service) {
    return directory.resolve(service + ".log");
  }

  /** Removes all containers, and keeps their disks. */
  void down() {
    running.values().forEach(Process::destroyForcibly);
    running.values().forEach(process -> process.onExit().join());
    running.clear();
  }

  @Override
  public void close() throws IOException {
    down();
    Utils.delete(hostsFiles.toFile());
  }
}

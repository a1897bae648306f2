package dev.tidemark.cli.dev;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.CommandText;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.node.BrokerRun;
import dev.tidemark.cli.node.EphemeralDirectory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.ServerLogging;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@code dev}: formats the log directories if needed, starts the brokers and prints the ready
 * line.
 */
public final class DevRun {
  static final String HOST = "127.0.0.1";
  private static final int MAX_PORT = 65_535;

  /**
   * The allowed numbers of voters. An even number tolerates no more failures than the odd number
   * below it.
   */
  private static final Set<Integer> VOTERS = Set.of(1, 3, 5);

  private DevRun() {}

  public static int run(DevOptions options) throws CommandException {
    if (options.ephemeral() && options.dataDir() != null) {
      throw CommandException.usage(
          "--ephemeral and --data-dir cannot be combined; remove one of them");
    }
    if (options.brokers() < 1 || options.brokers() > DevCluster.MAX_BROKERS) {
      throw CommandException.usage(
          "--brokers %d is out of range; give a number from 1 to %d"
              .formatted(options.brokers(), DevCluster.MAX_BROKERS));
    }
    Integer voters = options.voters();
    if (voters != null && (!VOTERS.contains(voters) || voters > options.brokers())) {
      throw CommandException.usage(
          "--voters %d is not possible with --brokers %d; give 1, 3 or 5, and at least as many brokers"
              .formatted(voters, options.brokers()));
    }
    requirePort("--port", options.port(), options.brokers());
    if (options.httpPort() != null) {
      requirePort("--http-port", options.httpPort(), options.brokers());
    }
    if (options.registryPort() != null) {
      requirePort("--registry-port", options.registryPort(), 1);
    }
    DevOverrides overrides = new DevOverrides(options.overrides());
    DevFile file = options.apply() == null ? null : new DevFile(options.apply());
    ServerLogging.dev();
    EphemeralDirectory tempDir = options.ephemeral() ? createTempDir() : null;
    Path dir;
    DevSecurity security;
    BrokerRun run;
    DevLink link;
    try {
      dir = tempDir == null ? persistentDir(options) : tempDir.path();
      security = DevSecurity.of(options.secure(), dir);
      link = options.follow() == null ? null : DevLink.to(options.follow(), dir);
      run = start(options, dir, security, overrides, tempDir);
    } finally {
      if (tempDir != null) {
        tempDir.onStartupEnded();
      }
    }
    try {
      if (file != null) {
        file.apply(security.adminProperties(run.ports().get(0)), options);
      }
      if (link != null) {
        link.create(security.adminProperties(run.ports().get(0)));
      }
    } catch (CommandException e) {
      run.exitWith(e.exitCode());
      throw e;
    }
    printReady(run.ports(), dir, security);
    DevHttp.announce(run.nodes(), security);
    if (file != null) {
      file.announce();
    }
    if (link != null) {
      link.announce(); // last, since scripts read the ready line as the first one
    }
    return run.awaitExit();
  }

  private static void requirePort(String option, int port, int brokers) throws CommandException {
    int maxPort = MAX_PORT - brokers + 1;
    if (port < 0 || port > maxPort) {
      throw CommandException.usage(
          "%s %d is out of range with --brokers %d; give a port from 0 to %d"
              .formatted(option, port, brokers, maxPort));
    }
  }

  /**
   * Starts a standalone broker or a cluster. They use different directory layouts, so neither is
   * started in a directory that holds the other's data.
   */
  private static BrokerRun start(
      DevOptions options,
      Path dir,
      DevSecurity security,
      DevOverrides overrides,
      @Nullable EphemeralDirectory tempDir)
      throws CommandException {
    Map<String, String> link = DevLink.brokerConfigs(options, dir);
    IntFunction<Map<String, String>> further =
        id -> {
          Map<String, String> all = new LinkedHashMap<>(link);
          all.putAll(DevHttp.registryConfigs(options, id));
          if (options.ephemeral()) { // nothing is read again after a power loss
            all.put("log.flush.interval.messages", String.valueOf(Long.MAX_VALUE));
          }
          return all;
        };
    if (options.brokers() == 1 && !options.secure() && !DevCluster.existsIn(dir)) {
      Map<String, String> configs = configs(options.port(), DevHttp.firstPort(options), dir);
      configs.putAll(further.apply(1));
      return BrokerRun.start(overrides.applyTo(configs), true, tempDir);
    }
    if (Files.exists(dir.resolve(LogDirIdentity.FILE))) {
      throw CommandException.failed(
          "%s holds the data of a standalone broker; add --brokers 1 to use it, or choose another directory with --data-dir"
              .formatted(dir));
    }
    return DevCluster.start(
        options.brokers(),
        options.voters(),
        options.port(),
        DevHttp.firstPort(options),
        dir,
        security,
        further,
        overrides,
        tempDir);
  }

  /** Returns the non-default configs of a development broker. */
  public static Map<String, String> configs(int port, int httpPort, Path dir) {
    Map<String, String> configs = new LinkedHashMap<>();
    configs.put("node.id", "1");
    configs.put("process.roles", "broker,controller");
    configs.put("listeners", "PLAINTEXT://" + HOST + ":" + port);
    // Not localhost, which a client may resolve to ::1, where nothing listens.
    configs.put("advertised.listeners", "PLAINTEXT://" + HOST + ":" + port);
    configs.put("log.dirs", dir.toString());
    configs.put("tidemark.data.shards", "1");
    configs.put("group.initial.rebalance.delay.ms", "0");
    configs.put("group.streams.initial.rebalance.delay.ms", "0");
    configs.put("tidemark.http.listener", HOST + ":" + httpPort);
    // The network cannot isolate a leader here, and a leader whose followers are held should not
    // resign.
    configs.put("tidemark.leader.isolation.timeout.ms", "0");
    return configs;
  }

  private static EphemeralDirectory createTempDir() throws CommandException {
    try {
      return EphemeralDirectory.create();
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot create a temporary directory: "
              + FailureText.of(e)
              + "; give a directory with --data-dir");
    }
  }

  private static Path persistentDir(DevOptions options) {
    String requested = options.dataDir();
    return requested == null
        ? defaultDir(System.getenv("XDG_DATA_HOME"), home())
            .resolve(options.secure() ? "dev-secure" : "dev")
        : Path.of(requested).toAbsolutePath().normalize();
  }

  /**
   * Prefers $HOME, as the shell's ~ does. Java's user.home comes from the user database instead.
   */
  private static String home() {
    String home = System.getenv("HOME");
    return home == null || home.isEmpty() ? System.getProperty("user.home", ".") : home;
  }

  private static Path defaultDir(@Nullable String dataHome, String home) {
    Path base =
        dataHome == null || dataHome.isEmpty()
            ? Path.of(home, ".local", "share")
            : Path.of(dataHome);
    return base.resolve("tidemark").toAbsolutePath();
  }

  private static void printReady(List<Integer> ports, Path dir, DevSecurity security)
      throws CommandException {
    int port = ports.get(0);
    String servers = ports.stream().map(one -> "localhost:" + one).collect(Collectors.joining(","));
    String address = security.writeClientConfigs(servers);
    if (address.isEmpty() && port != DevOptions.DEFAULT_PORT) {
      address = " --bootstrap-server localhost:" + port;
    }
    String self = CommandText.self();
    System.out.printf(
        Locale.ROOT,
        "Tidemark is ready at %s, data in %s%s. Try:%n"
            + "  echo 'Hello, tide' | %s produce greetings%s%n"
            + "  %s consume greetings --from-beginning%s%n",
        servers,
        dir,
        sinceStart(),
        self,
        address,
        self,
        address);
    System.out.flush();
  }

  /**
   * Returns the startup time for the ready line, or the empty string if the launcher script had to
   * build first.
   */
  private static String sinceStart() {
    if (Boolean.getBoolean("tidemark.prepared")) {
      return "";
    }
    Instant now = Instant.now();
    Duration elapsed =
        Duration.between(ProcessHandle.current().info().startInstant().orElse(now), now);
    return String.format(Locale.ROOT, ", %.2f s after its start", elapsed.toMillis() / 1000.0);
  }
}

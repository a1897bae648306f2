package dev.tidemark.cli.common;

import dev.tidemark.config.HostPort;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.protocol.field.PrincipalField;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.config.ConfigFile;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.tls.CheckedEngineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how a client command connects to the cluster. */
public final class BootstrapOptions {
  @Option(
      names = {"-b", "--bootstrap-server"},
      paramLabel = "HOST:PORT",
      description =
          "The broker, or several separated by commas. Default: bootstrap.servers of --command-config, the environment variable TIDEMARK_BOOTSTRAP_SERVER, or localhost:9092.")
  @Nullable String servers;

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          "A properties file with a Kafka client's connection configs, such as security.protocol, ssl.* and sasl.*. Default: the environment variable TIDEMARK_COMMAND_CONFIG.")
  @Nullable String commandConfig;

  private ConnectionAdvice advice = ConnectionAdvice.DEFAULT;
  private @Nullable Map<String, String> configs;
  private @Nullable Caller caller;
  private @Nullable ServerAddress responding;

  /**
   * The options for a second cluster. The environment's defaults do not apply, since they would
   * send the first cluster's credentials there.
   */
  public static BootstrapOptions ofOtherCluster(
      @Nullable String servers, @Nullable String file, ConnectionAdvice advice) {
    BootstrapOptions other = new BootstrapOptions();
    other.servers = servers;
    other.commandConfig = file == null ? "" : file;
    other.advice = advice;
    return other;
  }

  /**
   * Returns these options as if the command had just started: the file is read again, and no server
   * is known to respond. Throws if the file or an address is invalid.
   */
  public BootstrapOptions reloaded() throws CommandException {
    BootstrapOptions fresh = new BootstrapOptions();
    fresh.servers = servers;
    fresh.commandConfig = commandConfig;
    fresh.advice = advice;
    fresh.caller = Caller.of(fresh.configs());
    List<ServerAddress> _ = fresh.addresses();
    return fresh;
  }

  /** Closes the connections that {@link #caller} has kept. */
  public void disconnect() {
    if (caller != null) {
      caller.close();
    }
    caller = null;
    responding = null;
  }

  /** Whether the options name brokers, so that no default applies. */
  public boolean namesServers() throws CommandException {
    return servers != null || configs().containsKey("bootstrap.servers");
  }

  private static String variable(String name, String defaultValue) {
    String value = System.getenv(name);
    return value == null || value.isBlank() ? defaultValue : value;
  }

  private String servers() throws CommandException {
    return servers != null
        ? servers
        : configs().getOrDefault("bootstrap.servers", defaultServers());
  }

  private static String defaultServers() {
    return variable("TIDEMARK_BOOTSTRAP_SERVER", "localhost:9092");
  }

  /** The contents of {@code --command-config}. */
  public Map<String, String> configs() throws CommandException {
    if (configs == null) {
      String file = commandConfig != null ? commandConfig : variable("TIDEMARK_COMMAND_CONFIG", "");
      try {
        configs = file.isEmpty() ? Map.of() : ConfigFile.readClient(Path.of(file));
      } catch (IOException e) {
        throw CommandException.failed(advice.configOption() + ": " + FailureText.of(e));
      } catch (InvalidConfigException e) {
        throw CommandException.failed(file + ": " + FailureText.of(e));
      }
    }
    return configs;
  }

  /** Returns the caller for requests that Kafka's clients cannot send. */
  public Caller caller() throws CommandException {
    if (caller == null) {
      caller = Caller.of(configs());
    }
    return caller;
  }

  /**
   * Returns the configs of a short-lived client. It bootstraps only from the first server that
   * responded, because a hung server would block the client for 30 seconds.
   */
  public Properties clientProperties() throws CommandException {
    return properties(requireBroker().toString());
  }

  /**
   * Returns the configs of a long-running client, with all bootstrap servers and the user's
   * overrides, which from now on also apply to {@link #caller}.
   */
  public Properties clientProperties(Properties overrides) throws CommandException {
    Properties properties =
        properties(
            addresses().stream().map(ServerAddress::toString).collect(Collectors.joining(",")));
    properties.putAll(overrides);
    Map<String, String> all = new HashMap<>();
    properties.forEach((key, value) -> all.put(key.toString(), value.toString()));
    if (!overrides.isEmpty()) {
      caller = Caller.of(all);
      responding = null;
    }
    ServerAddress _ = requireBroker();
    return properties;
  }

  /**
   * Returns an object for sending requests directly to the cluster, starting with the first
   * bootstrap server that responds.
   */
  public ClusterCalls calls() throws CommandException {
    ServerAddress address = requireBroker();
    return new ClusterCalls(caller(), address.host(), address.port());
  }

  /** Formats these options for a suggested command, so that it reaches the same cluster. */
  public String asOption() {
    boolean isDefault =
        servers == null || (commandConfig == null && servers.equals(defaultServers()));
    return isDefault ? configOption() : asOption(String.valueOf(servers));
  }

  /** Like {@link #asOption()}, with other bootstrap servers. */
  public String asOption(String addresses) {
    return " --bootstrap-server " + CommandText.quote(addresses) + configOption();
  }

  private String configOption() {
    return commandConfig == null ? "" : " --command-config " + CommandText.quote(commandConfig);
  }

  /** All bootstrap servers, whether or not they respond. */
  public List<HostPort> allServers() throws CommandException {
    return addresses().stream().map(one -> new HostPort(one.host(), one.port())).toList();
  }

  private Properties properties(String addresses) throws CommandException {
    Properties properties = new Properties();
    properties.setProperty("client.id", "tidemark-cli");
    properties.setProperty("enable.metrics.push", "false");
    properties.putAll(configs());
    CheckedEngineFactory.addTo(properties);
    properties.setProperty("bootstrap.servers", addresses);
    return properties;
  }

  private List<ServerAddress> addresses() throws CommandException {
    List<ServerAddress> addresses = new ArrayList<>();
    for (String server : servers().split(",", -1)) {
      if (!server.isBlank()) {
        addresses.add(ServerAddress.parse(server.strip()));
      }
    }
    return addresses.isEmpty() ? List.of(ServerAddress.parse(servers())) : addresses;
  }

  /** Returns the first bootstrap server that responds. */
  private ServerAddress requireBroker() throws CommandException {
    if (responding == null) {
      responding = BootstrapChoice.first(addresses(), caller(), advice);
    }
    return responding;
  }

  /** Returns the principal as which the brokers know this user; empty if they do not report it. */
  public Optional<String> principal() {
    try {
      ServerAddress broker = requireBroker();
      return PrincipalField.get(
          caller()
              .call(
                  broker.host(),
                  broker.port(),
                  PrincipalField.request(),
                  PrincipalField.VERSION,
                  ClusterCalls.TIMEOUT_MS));
    } catch (CommandException | IOException e) {
      return Optional.empty(); // the failure that is being explained matters more
    }
  }
}

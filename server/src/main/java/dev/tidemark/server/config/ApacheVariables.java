package dev.tidemark.server.config;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.SupportedConfigs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The environment variables that the start scripts of both Apache's and Confluent's container
 * images interpret.
 */
public final class ApacheVariables {
  private static final String SECRETS = "etc/kafka/secrets";

  private static final List<String> JVM_VARIABLES =
      List.of(
          "KAFKA_JMX_OPTS",
          "KAFKA_JMX_PORT",
          "KAFKA_JMX_HOSTNAME",
          "KAFKA_JVM_PERFORMANCE_OPTS",
          "KAFKA_GC_LOG_OPTS",
          "KAFKA_LOG4J_OPTS",
          "KAFKA_LOG4J_ROOT_LOGLEVEL",
          "KAFKA_LOG4J_LOGGERS",
          "KAFKA_TOOLS_LOG4J_LOGLEVEL");

  /**
   * Matches the system properties that can still be set after the JVM has started, because it reads
   * them only when TLS or SASL is first used.
   */
  private static final String LATE_PROPERTY =
      "-D(java\\.security\\.auth\\.login\\.config|(org\\.apache\\.kafka|javax\\.net\\.ssl|jdk\\.tls|com\\.sun\\.net\\.ssl|com\\.sun\\.security)\\.[^=]+)=.*";

  private static final String DEFAULT_LISTENERS = "PLAINTEXT://:9092";

  private final Map<String, ConfigEntry> configs = new TreeMap<>();
  private final Map<String, String> systemProperties = new TreeMap<>();
  private final List<String> warnings;

  /**
   * Removes the variables that this class interprets from {@code variables}. Throws {@link
   * InvalidConfigException} if one is invalid.
   *
   * @param root the file system's root
   */
  public ApacheVariables(Variables variables, Path root, List<String> warnings) {
    this.warnings = warnings;
    Path secrets = root.resolve(SECRETS);
    for (String store : List.of("keystore", "truststore", "key")) {
      String prefix = "KAFKA_SSL_" + store.toUpperCase(Locale.ROOT);
      ConfigEntry file = store.equals("key") ? null : variables.take(prefix + "_FILENAME");
      if (file != null) {
        configs.put(
            "ssl." + store + ".location",
            new ConfigEntry(secrets.resolve(file.value()).toString(), file.origin()));
      }
      ConfigEntry credentials = variables.take(prefix + "_CREDENTIALS");
      if (credentials != null) {
        configs.put(
            "ssl." + store + ".password",
            new ConfigEntry(secrets.resolve(credentials.value()).toString(), credentials.origin()));
      }
    }
    ConfigEntry options = variables.takeOrRead("KAFKA_OPTS");
    if (options != null) {
      readJvmOptions(options.value());
    }
    JVM_VARIABLES.forEach(name -> ignore(variables, name, "TIDEMARK_JVM_OPTS"));
    ignore(variables, "KAFKA_HEAP_OPTS", "TIDEMARK_HEAP_OPTS");
    var _ = variables.take("KAFKA_VERSION");
  }

  private void ignore(Variables variables, String name, String replacement) {
    if (variables.take(name) != null) {
      warnings.add(name + " is ignored; JVM options go in " + replacement + ".");
    }
  }

  private void readJvmOptions(String text) {
    List<String> ignored = new ArrayList<>();
    for (String word : text.split("\\s+", -1)) {
      String option = word.replaceAll("^[\"']|[\"']$", "");
      String[] parts = option.split("=", 2);
      if (option.matches(LATE_PROPERTY)) {
        systemProperties.put(parts[0].substring("-D".length()), parts[1]);
      } else if (parts[0].equals("-Djava.security.properties")) {
        throw new InvalidConfigException(
            "-Djava.security.properties in KAFKA_OPTS would not be applied: move it to TIDEMARK_JVM_OPTS.");
      } else if (option.startsWith("-")) {
        ignored.add(parts[0]); // a value may be a secret
      }
    }
    if (!ignored.isEmpty()) {
      warnings.add(
          "KAFKA_OPTS has options that are ignored (%s); JVM options go in TIDEMARK_JVM_OPTS."
              .formatted(String.join(" ", ignored)));
    }
  }

  /**
   * The configs of the key store and trust store. This reads the password files, which, as in the
   * images, need to exist only if TLS is used.
   */
  public Map<String, ConfigEntry> tlsConfigs() {
    Map<String, ConfigEntry> read = new TreeMap<>(configs);
    read.replaceAll((key, entry) ->
        key.endsWith(".password") ? Variables.read(Path.of(entry.value()), entry.origin()) : entry);
    return read;
  }

  /** Warns about the TLS variables on a node that does not use {@link #tlsConfigs}. */
  public void warnThatTlsIsOff() {
    for (ConfigEntry entry : configs.values()) {
      warnings.add(entry.origin() + " is ignored: no listener of this node is SSL or SASL_SSL.");
    }
  }

  /** The security-related system properties set in {@code KAFKA_OPTS}. */
  public Map<String, String> systemProperties() {
    return Collections.unmodifiableMap(systemProperties);
  }

  /**
   * Derives {@code listeners} from the advertised listeners: the same ports, on all addresses. The
   * images do this whenever {@code KAFKA_LISTENERS} is unset. Unlike them, this method never
   * overrides listeners chosen in a config file, and never changes the port of the default
   * listener, which may be behind a port mapping.
   */
  public static void deriveListeners(Map<String, ConfigEntry> all) {
    ConfigEntry advertised = all.get("advertised.listeners");
    ConfigEntry listeners = all.get("listeners");
    if (advertised == null
        || !advertised.origin().startsWith("KAFKA_")
        || (listeners != null
            && (listeners.origin().startsWith("KAFKA_")
                || !listeners.value().equals(DEFAULT_LISTENERS)))) {
      return;
    }
    List<String> addresses = SupportedConfigs.ADVERTISED_LISTENERS.parse(advertised.value());
    ConfigEntry controllers = all.get("controller.listener.names");
    List<String> optional =
        Stream.concat(
                Stream.of("PLAINTEXT"),
                SupportedConfigs.CONTROLLER_LISTENER_NAMES
                    .parse(controllers == null ? "" : controllers.value())
                    .stream())
            .toList();
    if (addresses.stream()
        .map(address -> address.split("://", 2)[0])
        .anyMatch(name -> optional.stream().noneMatch(name::equalsIgnoreCase))) {
      String derived =
          addresses.stream()
              .map(address -> address.replaceFirst("://.*:", "://0.0.0.0:"))
              .collect(Collectors.joining(","));
      all.put("listeners", new ConfigEntry(derived, advertised.origin()));
    }
  }
}

package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigParser;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.Placeholders;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.server.config.ApacheVariables;
import dev.tidemark.server.config.BitnamiVariables;
import dev.tidemark.server.config.ConfigEntry;
import dev.tidemark.server.config.ConfigFile;
import dev.tidemark.server.config.ConfigOrigins;
import dev.tidemark.server.config.ConfigProviders;
import dev.tidemark.server.config.EnvironmentConfig;
import dev.tidemark.server.config.UnusedVolumes;
import dev.tidemark.server.config.Variables;
import dev.tidemark.server.config.ZooKeeperConfig;
import dev.tidemark.server.join.StoredConfigs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's configs from all their sources. Environment variables override the file, and {@code
 * --override} overrides both; then config providers resolve the placeholders.
 */
public final class NodeConfigs {
  /**
   * Groups of names for the same config. A source that sets one name replaces every name of that
   * group from lower-priority sources.
   */
  private static final List<List<String>> SYNONYMS =
      List.of(
          List.of("node.id", "broker.id"),
          List.of("log.dirs", "log.dir"),
          List.of("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
          List.of("log.roll.ms", "log.roll.hours"),
          List.of("log.roll.jitter.ms", "log.roll.jitter.hours"));

  private final Map<String, ConfigEntry> all = new TreeMap<>();
  private final ConfigOrigins origins = new ConfigOrigins(all);
  private final List<String> warnings = new ArrayList<>();
  private final ApacheVariables apache;
  private final BitnamiVariables bitnami;

  /**
   * Reads and validates the configs.
   *
   * @param environment empty to ignore environment variables
   * @param root the file system's root, below which the images' scripts look for secrets
   * @throws InvalidConfigException naming the variable, or the file and line. It has a cause only
   *     if a config provider has failed, which may pass.
   */
  public NodeConfigs(
      Path file, Map<String, String> environment, Map<String, String> overrides, Path root)
      throws IOException {
    this(warn -> ConfigFile.entries(file, warn), environment, overrides, root);
  }

  /**
   * Like the constructor, for configs that a program has chosen in place of a file.
   *
   * @param origin the name of that program, for messages
   */
  public static NodeConfigs overriding(
      Map<String, String> configs, String origin, Map<String, String> overrides)
      throws IOException {
    return new NodeConfigs(warn -> entries(configs, origin), Map.of(), overrides, Path.of("/"));
  }

  private static Map<String, ConfigEntry> entries(Map<String, String> configs, String origin) {
    Map<String, ConfigEntry> entries = new TreeMap<>();
    configs.forEach((key, value) -> entries.put(key, new ConfigEntry(value, origin)));
    return entries;
  }

  /** The configs with the lowest priority. */
  @FunctionalInterface
  private interface Base {
    Map<String, ConfigEntry> read(Consumer<String> warn) throws IOException;
  }

  private NodeConfigs(
      Base base, Map<String, String> environment, Map<String, String> overrides, Path root)
      throws IOException {
    Variables variables = new Variables(environment);
    this.apache = new ApacheVariables(variables, root, warnings);
    this.bitnami = new BitnamiVariables(variables, root);
    all.putAll(base.read(warnings::add));
    ConfigEntry logDirsOfFile = logDirs();
    override(bitnami.clientAuth());
    override(EnvironmentConfig.entries(variables.rest()));
    override(entries(overrides, "--override"));
    BrokerConfig config;
    try {
      resolvePlaceholders();
    } catch (InvalidConfigException e) {
      var explained = new InvalidConfigException(origins.explain(e));
      explained.initCause(new IOException("a placeholder cannot be resolved"));
      throw explained;
    }
    try {
      applyImageRules();
      StoredConfigs.missingIn(values())
          .forEach((key, value) -> all.put(key, new ConfigEntry(value, "the log directory")));
      config = BrokerConfig.parse(values());
    } catch (InvalidConfigException e) {
      throw new InvalidConfigException(origins.explain(e));
    }
    if (isSet(ZooKeeperConfig.KEY, all.get(ZooKeeperConfig.KEY))
        && !config.cluster().listsPeers()) {
      warnings.add(ZooKeeperConfig.check(all, isFormatted()));
      all.remove(ZooKeeperConfig.KEY);
    }
    ConfigParser.parse(values()).unknownKeys().forEach(this::dropUnknown);
    if (!environment.isEmpty()) {
      warnings.addAll(UnusedVolumes.warnings(root, config.logDirs()));
    }
    requireNoDataLeftIn(logDirsOfFile);
  }

  private @Nullable ConfigEntry logDirs() {
    return all.getOrDefault("log.dirs", all.get("log.dir"));
  }

  /**
   * Fails if a variable points the log directories away from the node's existing data. Release
   * 0.1.0 ignored these variables, so an upgraded node would otherwise start empty.
   */
  private void requireNoDataLeftIn(@Nullable ConfigEntry ofFile) {
    ConfigEntry chosen = logDirs();
    if (ofFile != null
        && chosen != null
        && chosen.origin().matches("KAFKA_LOG_DIR|KAFKA_CFG_LOG_DIRS?")
        && hasData(ofFile)
        && !hasData(chosen)) {
      throw new InvalidConfigException(
          "%s names %s, but this node's data is in %s (%s). Move them there, or remove the variable."
              .formatted(chosen.origin(), chosen.value(), ofFile.value(), ofFile));
    }
  }

  private static boolean hasData(ConfigEntry logDirs) {
    return Arrays.stream(logDirs.value().split(",", -1))
        .anyMatch(directory -> new File(directory.strip(), "meta.properties").exists());
  }

  private void override(Map<String, ConfigEntry> stronger) {
    for (List<String> names : SYNONYMS) {
      if (names.stream().anyMatch(name -> isSet(name, stronger.get(name)))) {
        all.keySet().removeAll(replaced(names, stronger));
      }
    }
    for (String key : stronger.keySet()) {
      if (key.startsWith("listener.name.")) {
        all.keySet().removeIf(key::equalsIgnoreCase);
      }
    }
    all.putAll(stronger);
  }

  /**
   * Returns the synonyms that the overriding source replaces. As in Kafka, a retention config in a
   * finer unit is kept, because replacing it could delete records after an upgrade.
   */
  private List<String> replaced(List<String> names, Map<String, ConfigEntry> stronger) {
    String finest = names.stream().filter(stronger::containsKey).findFirst().orElseThrow();
    if (!finest.startsWith("log.retention.")) {
      return names;
    }
    for (String name : names.subList(0, names.indexOf(finest))) {
      if (all.containsKey(name)) {
        warnings.add(
            "%s (from %s) is overridden by %s (from %s); remove one of them."
                .formatted(finest, stronger.get(finest), name, all.get(name)));
      }
    }
    return names.subList(names.indexOf(finest), names.size());
  }

  /** Whether the entry sets a value. In Kafka, a broker.id of -1 means unset. */
  private static boolean isSet(String key, @Nullable ConfigEntry entry) {
    return entry != null
        && !entry.value().isEmpty()
        && !(key.equals("broker.id") && entry.value().startsWith("-"));
  }

  private void resolvePlaceholders() {
    try (ConfigProviders providers = new ConfigProviders(values())) {
      all.replaceAll((key, entry) ->
          Placeholders.isProviderKey(key) || Placeholders.isPemKey(key)
              ? entry
              : resolve(providers, key, entry));
    }
  }

  private ConfigEntry resolve(ConfigProviders providers, String key, ConfigEntry entry) {
    try {
      String value =
          providers.resolve(
              key, entry.value(), (placeholder, secret) -> origins.hide(key, secret, placeholder));
      return new ConfigEntry(value.strip(), entry.origin());
    } catch (InvalidConfigException e) {
      if (SupportedConfigs.find(key) != null) {
        throw e;
      }
      // The key may be unused on this node. If it is used, the parser rejects the placeholder.
      origins.recordUnresolved(key, String.valueOf(e.getMessage()));
      return entry;
    }
  }

  private void applyImageRules() {
    ApacheVariables.deriveListeners(all);
    ListenerConfig listeners = ListenerConfig.of(values());
    for (String key : List.copyOf(all.keySet())) {
      ConfigEntry entry = all.get(key);
      if (entry != null && entry.origin().startsWith("KAFKA_")) {
        all.remove(key);
        String spelled = EnvironmentConfig.withListenerName(key, listeners.protocols().keySet());
        setUnlessOverridden(spelled, entry);
        origins.respell(key, spelled);
      }
    }
    if (listeners.protocols().values().stream().anyMatch(ListenerProtocols::usesTls)
        || all.containsKey(SupportedConfigs.TIDEMARK_HTTP_SSL_ENABLE.name())) {
      apache.tlsConfigs().forEach(this::setUnlessOverridden);
    } else {
      apache.warnThatTlsIsOff();
    }
    bitnami.addDefaults(all, listeners, warnings);
  }

  private void setUnlessOverridden(String key, ConfigEntry entry) {
    all.merge(key, entry, (old, same) -> old.origin().equals("--override") ? old : entry);
  }

  /**
   * Warns about an unknown key and removes it. Otherwise the node would warn about it again,
   * without saying where it was set.
   */
  private void dropUnknown(String key, String warning) {
    ConfigEntry entry = all.remove(key);
    warnings.add(warning + " (from " + entry + ")");
  }

  /** The configs by key. PEM text keeps its placeholders, see {@link Placeholders#PEM_KEYS}. */
  public Map<String, String> values() {
    return ConfigFile.values(all);
  }

  /**
   * Rejects Kafka's default for the log directory, which is under /tmp.
   *
   * @throws InvalidConfigException with the line to add
   */
  public void requireLogDirs() {
    if (Stream.of("log.dirs", "log.dir").anyMatch(key -> isSet(key, all.get(key)))) {
      return;
    }
    String former = BrokerConfig.parse(values()).logDirs().getFirst();
    throw new InvalidConfigException(
        isFormatted()
            ? "log.dirs is not set, and %1$s, which the system may empty at any time, holds a node's data. Add the line log.dirs=%1$s, or stop the node, move that directory to a lasting disk and name it there."
                .formatted(former)
            : "log.dirs is not set. Add a line such as log.dirs=/var/lib/tidemark, with a directory on a lasting disk.");
  }

  /** One warning for each variable or line that has no effect. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Adds the origin of each key in an error message, and hides the values of its placeholders. */
  public String explain(String message) {
    return origins.explain(message);
  }

  /** The system properties that environment variables set. */
  public Map<String, String> systemProperties() {
    return apache.systemProperties();
  }

  /**
   * Whether any log directory is formatted. As in Bitnami's image, a formatted node keeps its
   * cluster id regardless of the variables.
   */
  private boolean isFormatted() {
    return BrokerConfig.parse(values()).logDirs().stream()
        .anyMatch(directory -> Files.exists(Path.of(directory, "meta.properties")));
  }

  /**
   * Fills in the options of the {@code format} command from environment variables, and resolves
   * their placeholders.
   */
  public FormatOptions complete(FormatOptions given) {
    List<String> users = new ArrayList<>(bitnami.scramUsers(all));
    users.forEach(user -> Placeholders.requireNone("A password variable", user));
    try (ConfigProviders providers = new ConfigProviders(values())) {
      given.scram().forEach(user -> users.add(providers.require("--add-scram", user)));
    }
    String clusterId =
        given.clusterId() == null && !isFormatted() ? bitnami.clusterId() : given.clusterId();
    String controllers = bitnami.initialControllers();
    return controllers != null
            && given.voters() == FormatOptions.Voters.DEFAULT
            && !ListenerConfig.of(values()).controllers().isEmpty()
        ? new FormatOptions(clusterId, FormatOptions.Voters.LISTED, controllers, users)
        : new FormatOptions(clusterId, given.voters(), given.initialControllers(), users);
  }
}

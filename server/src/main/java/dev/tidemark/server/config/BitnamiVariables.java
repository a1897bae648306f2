package dev.tidemark.server.config;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.SecurityConfigs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The environment variables from which Bitnami's image derives users and key stores. Unlike in that
 * image, there are no default users or passwords. Invalid values throw {@link
 * InvalidConfigException}.
 */
public final class BitnamiVariables {
  private static final String MECHANISMS = "sasl.enabled.mechanisms";
  private static final String SINGULAR_USER = "KAFKA_CLIENT_USER";
  private static final String MODULES = "org.apache.kafka.common.security.";
  private static final List<String> CERTIFICATE_DIRECTORIES =
      List.of("bitnami/kafka/config/certs", "opt/bitnami/kafka/config/certs");

  private final Path root;
  private final boolean inUse;
  private final boolean hasSingularUser;
  private final Users clients;
  private final Users brokers;
  private final Users controllers;
  private final @Nullable ConfigEntry storeType;
  private final @Nullable ConfigEntry storePassword;
  private final @Nullable ConfigEntry trustStore;
  private final @Nullable ConfigEntry clusterId;
  private final @Nullable ConfigEntry initialControllers;
  private final Map<String, ConfigEntry> clientAuth = new TreeMap<>();

  /** The passwords by user name, and the name of the variable that lists these users. */
  private static final class Users {
    final Map<String, String> passwords = new LinkedHashMap<>();
    final String variable;
    boolean used;

    Users(Variables variables, String usersName, String passwordsName) {
      this.variable = usersName;
      List<String> names = values(variables.takeOrRead(usersName));
      List<String> secrets = values(variables.takeOrRead(passwordsName));
      if (names.size() != secrets.size()) {
        throw new InvalidConfigException(
            "%s and %s must have the same number of entries, but have %d and %d. There are no default users or passwords."
                .formatted(usersName, passwordsName, names.size(), secrets.size()));
      }
      for (int i = 0; i < names.size(); i++) {
        passwords.put(names.get(i), secrets.get(i));
      }
    }

    private List<String> values(@Nullable ConfigEntry entry) {
      if (entry == null) {
        return List.of();
      }
      return variable.endsWith("USERS")
          ? List.of(entry.value().split("[,;\\s]+"))
          : List.of(entry.value());
    }
  }

  /**
   * Removes the variables that this class interprets from {@code variables}.
   *
   * @param root the file system's root
   */
  public BitnamiVariables(Variables variables, Path root) {
    this.root = root;
    this.clients = new Users(variables, "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS");
    this.hasSingularUser = !variables.rest().getOrDefault(SINGULAR_USER, "").isBlank();
    this.brokers = new Users(variables, "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD");
    this.controllers = new Users(variables, "KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD");
    this.storeType = variables.takeOrRead("KAFKA_TLS_TYPE");
    this.storePassword = variables.takeOrRead("KAFKA_CERTIFICATE_PASSWORD");
    this.trustStore = variables.take("KAFKA_TLS_TRUSTSTORE_FILE");
    ConfigEntry olderId = variables.takeOrRead("KAFKA_KRAFT_CLUSTER_ID");
    ConfigEntry id = variables.takeOrRead("KAFKA_CLUSTER_ID");
    this.clusterId = id == null ? olderId : id;
    this.initialControllers = variables.take("KAFKA_INITIAL_CONTROLLERS");
    for (String name : variables.rest().keySet()) {
      if (name.matches("KAFKA_TLS_(\\w+_)?CLIENT_AUTH(_FILE)?")) {
        String variable = name.replaceFirst("_FILE$", "");
        String listener = variable.replaceAll("^KAFKA_TLS|_CLIENT_AUTH$", "");
        String prefix = listener.isEmpty() ? "" : SecurityConfigs.prefixOf(listener.substring(1));
        ConfigEntry entry = variables.takeOrRead(variable);
        if (entry != null) {
          clientAuth.put(prefix + "ssl.client.auth", entry);
        }
      }
    }
    // Only the image's own clients use it.
    var _ = variables.take("KAFKA_CLIENT_LISTENER_NAME");
    this.inUse =
        storeType != null
            || variables.rest().keySet().stream().anyMatch(name -> name.startsWith("KAFKA_CFG_"));
  }

  /** The configs of {@code KAFKA_TLS_[LISTENER_]CLIENT_AUTH}. */
  public Map<String, ConfigEntry> clientAuth() {
    return Map.copyOf(clientAuth);
  }

  /** Adds the configs for TLS and SASL that {@code all} does not set itself. */
  public void addDefaults(
      Map<String, ConfigEntry> all, ListenerConfig listeners, List<String> warnings) {
    if (inUse && listeners.protocols().values().stream().anyMatch(ListenerProtocols::usesTls)) {
      addStores(all);
    }
    listeners
        .protocols()
        .forEach((name, protocol) -> {
          if (ListenerProtocols.usesSasl(protocol)) {
            addLogins(all, name, listeners);
          }
        });
    for (Users node : List.of(brokers, controllers)) {
      if (!node.passwords.isEmpty() && !node.used) {
        warnings.add(node.variable + " is ignored: this node has no SASL listener for that login.");
      }
    }
    if ((hasSingularUser || !clients.passwords.isEmpty())
        && !listeners.clients().isEmpty()
        && listeners.clients().stream()
            .map(ListenerAddress::securityProtocol)
            .noneMatch(ListenerProtocols::usesSasl)) {
      throw new InvalidConfigException(
          (clients.passwords.isEmpty()
                  ? SINGULAR_USER + " (for KAFKA_CLIENT_USERS)"
                  : clients.variable)
              + " requires authentication, but no client listener uses SASL. Make one SASL_SSL or SASL_PLAINTEXT in KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP, or remove the variable.");
    }
  }

  private void addStores(Map<String, ConfigEntry> all) {
    boolean pem = storeType != null && storeType.value().equalsIgnoreCase("PEM");
    String suffix = pem ? ".pem" : ".jks";
    Path keyStore = mounted("kafka.keystore" + suffix);
    if (keyStore != null && !all.containsKey("ssl.keystore.key")) {
      String key = pem ? "," + keyStore.resolveSibling("kafka.keystore.key") : "";
      addStore(all, "ssl.keystore.", new ConfigEntry(keyStore + key, "the mounted " + keyStore));
      all.putIfAbsent(
          "ssl.client.auth", new ConfigEntry("required", "the default of KAFKA_TLS_CLIENT_AUTH"));
    }
    Path mountedTrust = mounted("kafka.truststore" + suffix);
    ConfigEntry trust =
        trustStore != null || mountedTrust == null
            ? trustStore
            : new ConfigEntry(mountedTrust.toString(), "the mounted " + mountedTrust);
    if (trust != null && !all.containsKey("ssl.truststore.certificates")) {
      addStore(all, "ssl.truststore.", trust);
    }
    if (storePassword != null) {
      all.putIfAbsent("ssl.key.password", storePassword);
    }
  }

  private void addStore(Map<String, ConfigEntry> all, String prefix, ConfigEntry location) {
    all.putIfAbsent(prefix + "location", location);
    if (storeType != null) {
      all.putIfAbsent(prefix + "type", storeType);
    }
    if (storePassword != null && (storeType == null || !storeType.value().equals("PEM"))) {
      all.putIfAbsent(prefix + "password", storePassword);
    }
  }

  private @Nullable Path mounted(String file) {
    return CERTIFICATE_DIRECTORIES.stream()
        .map(directory -> root.resolve(directory).resolve(file))
        .filter(Files::exists)
        .findFirst()
        .orElse(null);
  }

  private void addLogins(Map<String, ConfigEntry> all, String name, ListenerConfig listeners) {
    String prefix = SecurityConfigs.prefixOf(name);
    boolean forClients = listeners.clients().stream().anyMatch(one -> one.name().equals(name));
    Users node = forClients ? brokers : controllers;
    boolean isInterNode = !forClients || name.equals(listeners.interBrokerName());
    node.used |= isInterNode;
    Map<String, String> own = isInterNode ? node.passwords : Map.of();
    Map<String, String> users = new LinkedHashMap<>(forClients ? clients.passwords : Map.of());
    users.putAll(own);
    if (users.isEmpty()) {
      return;
    }
    String origin = own.isEmpty() ? clients.variable : node.variable;
    ConfigEntry toControllers = all.get("sasl.mechanism.controller.protocol");
    if (!forClients && toControllers != null) {
      all.putIfAbsent(prefix + MECHANISMS, toControllers);
    }
    all.putIfAbsent(MECHANISMS, new ConfigEntry("PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", origin));
    ConfigEntry enabled = all.getOrDefault(prefix + MECHANISMS, all.get(MECHANISMS));
    for (String mechanism : enabled.value().split("\\s*,\\s*", -1)) {
      boolean scram = mechanism.startsWith("SCRAM-");
      if (scram || mechanism.equals("PLAIN")) {
        all.putIfAbsent(
            prefix + mechanism.toLowerCase(Locale.ROOT) + ".sasl.jaas.config",
            new ConfigEntry(jaas(scram, own, users), origin));
      }
    }
  }

  private static String jaas(boolean scram, Map<String, String> own, Map<String, String> users) {
    StringBuilder text = new StringBuilder(MODULES);
    text.append(scram ? "scram.ScramLoginModule" : "plain.PlainLoginModule").append(" required");
    own.forEach((user, password) ->
        text.append(" username=" + quoted(user) + " password=" + quoted(password)));
    if (!scram) {
      users.forEach(
          (user, password) -> text.append(" " + quoted("user_" + user) + "=" + quoted(password)));
    }
    return text.append(';').toString();
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  /**
   * The users as arguments for {@code --add-scram}, one for each SCRAM mechanism that may be
   * enabled.
   */
  public List<String> scramUsers(Map<String, ConfigEntry> all) {
    List<String> enabled =
        all.entrySet().stream()
            .filter(config -> config.getKey().endsWith(MECHANISMS))
            .map(config -> config.getValue().value())
            .toList();
    Map<String, String> users = new LinkedHashMap<>(clients.passwords);
    ConfigEntry betweenBrokers = all.get("sasl.mechanism.inter.broker.protocol");
    if (betweenBrokers != null && betweenBrokers.value().startsWith("SCRAM-")) {
      users.putAll(brokers.passwords);
    }
    List<String> arguments = new ArrayList<>();
    for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512")) {
      if (enabled.isEmpty() || enabled.stream().anyMatch(list -> list.contains(mechanism))) {
        users.forEach((user, password) ->
            arguments.add(
                "%s=[name=%s,password=%s]"
                    .formatted(
                        mechanism,
                        user,
                        password.contains("\"") ? password : '"' + password + '"')));
      }
    }
    return arguments;
  }

  public @Nullable String clusterId() {
    return clusterId == null ? null : clusterId.value();
  }

  public @Nullable String initialControllers() {
    return initialControllers == null ? null : initialControllers.value();
  }
}

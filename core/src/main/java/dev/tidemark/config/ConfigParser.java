package dev.tidemark.config;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.BrokerControlConfig;
import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.DynamicOnlyKeys;
import dev.tidemark.metadata.GroupConfigs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.jspecify.annotations.Nullable;

/** Parses server.properties, cross-checks its keys, and collects warnings. */
public final class ConfigParser {
  private final Map<String, Object> values = new HashMap<>();
  private final Map<String, String> texts = new TreeMap<>();
  private final Map<String, String> security = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, String> unknownKeys = new TreeMap<>();
  private ListenerConfig listeners = ListenerConfig.NONE;

  private ConfigParser() {}

  /**
   * Parses and validates the properties; throws {@link InvalidConfigException} for the first
   * invalid value.
   */
  public static ConfigParser parse(Map<String, String> properties) {
    ConfigParser parser = new ConfigParser();
    new TreeMap<>(properties).forEach(parser::parseOne);
    parser.fitSessionToHeartbeats();
    parser.checkRoles();
    parser.listeners = ListenerConfig.parse(parser::value);
    new TreeMap<>(properties)
        .forEach(
            new ProtectionCheck(properties, parser::value, parser.listeners, parser.warnings)
                ::check);
    parser.security.forEach(parser::checkSecurityKey);
    parser.warnIfSynonymsDiffer();
    parser.warnIfAddressesHaveIds();
    String aboutTiering = RemoteConfigs.warning(properties);
    if (aboutTiering != null) {
      parser.warnings.add(aboutTiering);
    }
    parser.checkQuorum();
    parser.checkGroups();
    AuthorizerConfigs.check(parser.texts, parser.listeners, parser.warnings);
    return parser;
  }

  /** Parsed values by key. */
  public Map<String, Object> values() {
    return Map.copyOf(values);
  }

  /** The unparsed values of all known keys, sorted by key. */
  public Map<String, String> texts() {
    return new TreeMap<>(texts);
  }

  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** The keys that neither Tidemark nor Kafka defines, each with its line in {@link #warnings}. */
  public Map<String, String> unknownKeys() {
    return new TreeMap<>(unknownKeys);
  }

  public ListenerConfig listeners() {
    return listeners;
  }

  SecurityConfigs security() {
    return new SecurityConfigs(security);
  }

  private void checkSecurityKey(String key, String text) {
    if (Placeholders.isProviderKey(key)) {
      return;
    }
    ConfigDefinition<Integer> limit = SecurityConfigs.listenerLimit(key);
    if (limit != null) {
      var _ = new ConfigDefinition<>(key, null, limit.parser(), limit.expected()).parse(text);
      return;
    }
    String plain = SecurityConfigs.withoutListener(key);
    if (plain.startsWith("ssl.") && !BrokerSecurityConfigs.CONFIG_DEF.names().contains(plain)) {
      warnings.add(unknown(plain));
      return;
    }
    boolean isForHttps =
        Boolean.TRUE.equals(value(SupportedConfigs.TIDEMARK_HTTP_SSL_ENABLE))
            && (key.startsWith("ssl.")
                || key.startsWith(
                    SecurityConfigs.prefixOf(SecurityConfigs.HTTP_LISTENER) + "ssl."));
    String reason = isForHttps ? null : SecurityConfigs.ignoreReason(key, listeners);
    if (reason != null) {
      warnings.add(key + " is ignored: " + reason + ".");
    }
    // The HTTP listener can use the general SASL keys on a node without a SASL listener.
    boolean mayApply =
        reason == null
            || (key.startsWith("sasl.") && ProtectionCheck.namesHttpListener(this::value));
    if (mayApply && !Placeholders.isPemKey(key)) {
      Placeholders.requireNone(key, text);
    }
  }

  private void warnIfSynonymsDiffer() {
    warnIfOverridden(SupportedConfigs.LOG_DIR, SupportedConfigs.LOG_DIRS);
    if (number(SupportedConfigs.BROKER_ID) >= 0) {
      warnIfOverridden(SupportedConfigs.BROKER_ID, SupportedConfigs.NODE_ID);
    }
  }

  private void warnIfAddressesHaveIds() {
    for (var list :
        List.of(
            SupportedConfigs.TIDEMARK_FORM,
            SupportedConfigs.TIDEMARK_JOIN,
            SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS)) {
      if (texts.getOrDefault(list.name(), "").contains("@")) {
        warnings.add(
            list.name()
                + " takes HOST:PORT, so each ID@ in it is ignored; to choose a node's id, set node.id.");
      }
    }
  }

  private void warnIfOverridden(ConfigDefinition<?> weaker, ConfigDefinition<?> stronger) {
    Object ignored = values.get(weaker.name());
    Object used = values.get(stronger.name());
    if (ignored != null && used != null && !ignored.equals(used)) {
      warnings.add(
          "%s is ignored, because %s has another value; remove one of them."
              .formatted(weaker.name(), stronger.name()));
    }
  }

  private void parseOne(String name, String text) {
    ConfigDefinition<?> supported = SupportedConfigs.find(name);
    if (supported != null) {
      Object value = supported.parse(text);
      values.put(name, value);
      texts.put(name, text.trim());
      return;
    }
    if (RemoteConfigs.isForPlugin(name)) {
      return; // not kept, since the value may be a secret of the plugin
    }
    if (SecurityConfigs.isSwitch(name)) {
      SecurityConfigs.requireOff(name, text);
      return;
    }
    if (SecurityConfigs.isDetail(name)) {
      security.put(SecurityConfigs.withLowerCaseListener(name), text.trim());
      return;
    }
    ConfigKey key = BrokerKeys.find(name);
    if (key != null) {
      try {
        BrokerKeys.parse(key, text);
      } catch (IllegalArgumentException e) {
        throw new InvalidConfigException(String.valueOf(e.getMessage()));
      }
      texts.put(name, text.trim());
      if (!BrokerKeys.isForGroups(name) && !name.equals(RemoteConfigs.KAFKA_SWITCH)) {
        warnings.add(name + " is a key of Kafka that has no effect in Tidemark; it is ignored.");
      }
      return;
    }
    if (DynamicOnlyKeys.find(name) == null) {
      String warning = unknown(name);
      unknownKeys.put(name, warning);
      warnings.add(warning);
    } else {
      warnings.add(dynamicOnly(name, text));
    }
  }

  private static String dynamicOnly(String name, String text) {
    return "%1$s=%2$s is ignored in this file, because it is a dynamic config. Set it with 'tidemark config set --cluster %1$s=%2$s' (or --broker ID)."
        .formatted(name, text.trim());
  }

  /** Validates the group configs now, since the coordinator starts only on first use. */
  private void checkGroups() {
    if (texts.keySet().stream()
        .anyMatch(key -> SupportedConfigs.find(key) == null && BrokerKeys.isForGroups(key))) {
      try {
        GroupConfigs _ = GroupConfigs.of(texts);
      } catch (IllegalArgumentException | KafkaException e) {
        throw new InvalidConfigException("Invalid group config: " + e.getMessage());
      }
    }
  }

  private static String unknown(String name) {
    List<String> known = new ArrayList<>();
    SupportedConfigs.all().forEach(definition -> known.add(definition.name()));
    known.addAll(BrokerKeys.keys().keySet());
    String nearest = NearestName.find(name, known);
    return "Unknown key "
        + name
        + (nearest == null ? "; it is ignored." : "; it is ignored. Did you mean " + nearest + "?");
  }

  /**
   * Uses Kafka's longer default session timeout if the file raises the heartbeat interval without
   * setting a session timeout, since such a file was written for Kafka's defaults.
   */
  private void fitSessionToHeartbeats() {
    ConfigDefinition<Integer> interval = SupportedConfigs.BROKER_HEARTBEAT_INTERVAL_MS;
    String session = SupportedConfigs.BROKER_SESSION_TIMEOUT_MS.name();
    if (!values.containsKey(session)
        && number(interval) > requireNonNull(interval.defaultValue())) {
      parseOne(session, String.valueOf(BrokerControlConfig.KAFKA_SESSION_TIMEOUT_MS));
    }
  }

  private void checkRoles() {
    List<String> roles = orEmpty(value(SupportedConfigs.PROCESS_ROLES));
    if (roles.isEmpty()) {
      throw InvalidConfigException.of(
          SupportedConfigs.PROCESS_ROLES.name(), "", "must be broker, controller, or both");
    }
    if (!roles.contains("controller")
        && Boolean.FALSE.equals(value(SupportedConfigs.DELETE_TOPIC_ENABLE))) {
      warnings.add(
          "delete.topic.enable=false has no effect on a broker-only node; set it on the controllers.");
    }
    List<String> dirs = value(SupportedConfigs.LOG_DIRS);
    if (dirs == null) {
      dirs = value(SupportedConfigs.LOG_DIR);
    }
    if (dirs == null || dirs.isEmpty()) {
      throw InvalidConfigException.of(
          SupportedConfigs.LOG_DIRS.name(), "", "must name at least one log directory");
    }
  }

  private void checkQuorum() {
    List<String> roles = orEmpty(value(SupportedConfigs.PROCESS_ROLES));
    List<String> servers = orEmpty(value(SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS));
    Set<Integer> voters =
        StaticVoters.parse(orEmpty(value(SupportedConfigs.CONTROLLER_QUORUM_VOTERS))).keySet();
    int brokerId = number(SupportedConfigs.BROKER_ID);
    boolean usesBrokerId = brokerId >= 0 && !values.containsKey(SupportedConfigs.NODE_ID.name());
    int nodeId = usesBrokerId ? brokerId : number(SupportedConfigs.NODE_ID);
    if (!roles.contains("controller") && voters.contains(nodeId)) {
      throw InvalidConfigException.of(
          (usesBrokerId ? SupportedConfigs.BROKER_ID : SupportedConfigs.NODE_ID).name(),
          String.valueOf(nodeId),
          "a broker-only node must not have an id from controller.quorum.voters");
    }
    JoinConfig join = JoinConfig.parse(this::value);
    join.check(listeners, voters);
    boolean namesOthers =
        join.isEnabled() || !servers.isEmpty() || voters.stream().anyMatch(id -> id != nodeId);
    if (!roles.contains("controller") && !namesOthers) {
      throw InvalidConfigException.of(
          SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS.name(),
          "",
          "a broker-only node needs the controllers' addresses, as HOST:PORT,HOST:PORT");
    }
    List<String> names = orEmpty(value(SupportedConfigs.CONTROLLER_LISTENER_NAMES));
    boolean isClustered = namesOthers || !names.isEmpty(); // otherwise the node is standalone
    if (roles.contains("controller") && isClustered && listeners.controllers().isEmpty()) {
      throw InvalidConfigException.of(
          SupportedConfigs.LISTENERS.name(),
          String.join(",", orEmpty(value(SupportedConfigs.LISTENERS))),
          "a controller in a cluster needs a listener from controller.listener.names, which is '%s'"
              .formatted(String.join(",", names)));
    }
    int sessionMs = number(SupportedConfigs.BROKER_SESSION_TIMEOUT_MS);
    int intervalMs = number(SupportedConfigs.BROKER_HEARTBEAT_INTERVAL_MS);
    if (intervalMs * 2L > sessionMs) {
      throw InvalidConfigException.of(
          SupportedConfigs.BROKER_HEARTBEAT_INTERVAL_MS.name(),
          String.valueOf(intervalMs),
          "must be at most half of broker.session.timeout.ms, which is " + sessionMs);
    }
  }

  private int number(ConfigDefinition<Integer> definition) {
    Integer value = value(definition);
    return value == null ? 0 : value;
  }

  private static List<String> orEmpty(@Nullable List<String> list) {
    return list == null ? List.of() : list;
  }

  @SuppressWarnings("unchecked") // each value is stored under the definition that parsed it
  private <T> @Nullable T value(ConfigDefinition<T> definition) {
    Object value = values.get(definition.name());
    return value == null ? definition.defaultValue() : (T) value;
  }
}

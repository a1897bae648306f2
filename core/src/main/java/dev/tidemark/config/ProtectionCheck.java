package dev.tidemark.config;

import dev.tidemark.config.Protection.Kind;
import dev.tidemark.metadata.BrokerKeys;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Fails startup if a key enables a {@link Protection} that would not be applied, either because the
 * key is misspelled or because it applies to no listener that can provide it.
 */
final class ProtectionCheck {
  private static final String CLIENT_AUTH = "ssl.client.auth";
  private static final String HTTP = SecurityConfigs.HTTP_LISTENER;

  private final Map<String, String> properties;
  private final List<String> warnings;

  /** The protocols of the listeners that this node has or connects to. */
  private final Map<String, String> own = new TreeMap<>();

  /**
   * The protocols in {@link #own} and, on a controller-only node, those of the brokers' listeners,
   * since it may share its config file with the brokers.
   */
  private final Map<String, String> known = new TreeMap<>();

  /** The protocol map as written, which may include the listeners of other nodes. */
  private final Map<String, String> mapped;

  private final List<ListenerAddress> clients;

  /**
   * The protocol of the HTTP listener, or null if there is no such listener. It counts as SASL,
   * since it always supports a login.
   */
  private final @Nullable String http;

  ProtectionCheck(
      Map<String, String> properties,
      ListenerConfig.Values values,
      ListenerConfig listeners,
      List<String> warnings) {
    this.properties = properties;
    this.warnings = warnings;
    ConfigDefinition<List<String>> map = SupportedConfigs.LISTENER_SECURITY_PROTOCOL_MAP;
    this.mapped =
        ListenerProtocols.parse(map.parse(properties.getOrDefault(map.name(), ""))).byListener();
    if (listeners.clients().isEmpty()) {
      known.putAll(mapped);
    }
    this.clients = listeners.clients();
    own.putAll(listeners.protocols());
    known.putAll(own);
    boolean https = Boolean.TRUE.equals(values.value(SupportedConfigs.TIDEMARK_HTTP_SSL_ENABLE));
    this.http = !namesHttpListener(values) ? null : https ? "SASL_SSL" : "SASL_PLAINTEXT";
  }

  /**
   * Throws {@link InvalidConfigException} if the key enables a protection that would not be
   * applied.
   */
  void check(String key, String value) {
    checkSwallowedLines(key, value);
    String plain = SecurityConfigs.withoutListener(key);
    String listener = SecurityConfigs.listenerOf(key);
    String bare =
        listener == null
            ? plain
            : plain.replaceFirst("^(plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\\.", "");
    // sasl.mechanism is a client key. It is tolerated if the node uses SASL, since the file may be
    // shared with clients.
    Protection exact =
        Protection.named(bare.equals("sasl.mechanism") ? "sasl.enabled.mechanisms" : bare);
    if (exact != null) {
      if (exact.isEnabledBy(value) && (nodeMeets(exact.kind()) || isMandatory(exact, listener))) {
        if (listener != null && !bare.equals(plain) && exact.kind() != Kind.RESTRICTS_SASL) {
          String prefix = exact.kind() == Kind.NODE ? "" : SecurityConfigs.prefixOf(listener);
          throw unmet(key, "it cannot be set for one mechanism", "Set " + prefix + bare);
        }
        checkApplies(key, exact, listener);
      }
    } else if (key.equals("security.protocol")) {
      checkClientProtocol(key, value.strip().toUpperCase(Locale.ROOT));
    } else if (SupportedConfigs.find(bare) == null && BrokerKeys.find(bare) == null) {
      checkNearMiss(key, value);
    }
  }

  private void checkSwallowedLines(String key, String value) {
    for (Protection swallowed : Protection.swallowedBy(value)) {
      if (!swallowed.isEnabledBy(properties.getOrDefault(swallowed.key(), ""))) {
        throw new InvalidConfigException(
            "The value of %s contains a line for %s, which would not be applied. Start that line with its key, and remove any backslash at the end of the line before it."
                .formatted(key, swallowed.key()));
      }
    }
  }

  /**
   * Whether the protection already covers all client listeners. If so, a key that names another
   * node's listener is harmless, even if it was meant for this node.
   */
  private boolean coversAllClients(Protection protection) {
    return clients.stream().allMatch(listener -> covers(protection, listener));
  }

  private boolean covers(Protection protection, ListenerAddress listener) {
    if (listsLogins(protection)) {
      return ListenerProtocols.usesSasl(listener.securityProtocol());
    }
    Kind kind = protection.kind();
    if (!kind.isMetBy(listener.securityProtocol())) {
      return kind.onlyRestricts();
    }
    String prefixed = SecurityConfigs.prefixOf(listener.name()) + protection.key();
    boolean usesGeneral =
        kind != Kind.REQUIRES_TLS || !ListenerProtocols.usesSasl(listener.securityProtocol());
    String general = usesGeneral ? properties.getOrDefault(protection.key(), "") : "";
    return protection.isEnabledBy(properties.getOrDefault(prefixed, general));
  }

  /**
   * Whether the key must take effect. Listing users for one listener implies that it requires a
   * login.
   */
  private static boolean isMandatory(Protection protection, @Nullable String listener) {
    return !protection.kind().onlyRestricts() || (listener != null && listsLogins(protection));
  }

  private static boolean listsLogins(Protection protection) {
    return protection.kind() == Kind.REQUIRES_SASL || protection.key().equals("sasl.jaas.config");
  }

  private boolean nodeMeets(Kind kind) {
    return known.values().stream().anyMatch(kind::isMetBy)
        || (http != null && kind.isMetBy(http) && !kind.isMetBy("SASL_PLAINTEXT"));
  }

  private void checkApplies(String key, Protection protection, @Nullable String listener) {
    Kind kind = protection.kind();
    if (listener == null) {
      if (!nodeMeets(kind)) {
        throw unmet(key, "no listener uses " + layerOf(kind), protocolRemedy(kind));
      }
      if (key.equals(CLIENT_AUTH)) {
        warnOfSaslListeners();
      }
      return;
    }
    if (kind == Kind.NODE) {
      throw unmet(key, "it cannot be set for one listener", "Set " + protection.key());
    }
    String protocol = known.get(listener);
    if (protocol == null && coversAllClients(protection)) {
      protocol = mapped.get(listener);
    }
    if (protocol == null && listener.equals(HTTP) && kind != Kind.LISTENER) {
      if (http != null && kind == Kind.REQUIRES_TLS && !kind.isMetBy(http)) {
        throw unmet(key, "the HTTP listener has no TLS", "Set tidemark.http.ssl.enable=true");
      }
    } else if (protocol == null) {
      throw unmet(
          key,
          "this node has no listener " + listener,
          "Name one of " + String.join(", ", own.keySet()));
    } else if (!kind.isMetBy(protocol) && isMandatory(protection, listener)) {
      throw unmet(key, "listener " + listener + " is " + protocol, protocolRemedy(kind));
    }
  }

  /**
   * Warns that ssl.client.auth does not apply to SASL_SSL listeners. This is not an error, because
   * Kafka behaves the same (KIP-684) and such a listener still requires a login.
   */
  private void warnOfSaslListeners() {
    own.forEach((name, protocol) -> {
      String prefixed = SecurityConfigs.prefixOf(name) + CLIENT_AUTH;
      if (protocol.equals("SASL_SSL")
          && properties.keySet().stream().noneMatch(prefixed::equalsIgnoreCase)) {
        warnings.add(
            "As in Kafka, ssl.client.auth does not apply to the SASL_SSL listener %s. To require a certificate besides the login, set %s."
                .formatted(name, prefixed));
      }
    });
  }

  private void checkClientProtocol(String key, String protocol) {
    if (protocol.matches("SSL|SASL_\\w+") && !known.containsValue(protocol)) {
      throw unmet(
          key,
          "it is a client's key, and no listener is " + protocol,
          "Set the protocol in listener.security.protocol.map");
    }
  }

  private void checkNearMiss(String key, String value) {
    Protection meant = Protection.resembling(key);
    if (meant != null
        && meant.isEnabledBy(value)
        && (nodeMeets(meant.kind()) || !meant.kind().onlyRestricts())
        && !value.strip().equals(properties.getOrDefault(meant.key(), "").strip())) {
      throw new InvalidConfigException(
          "Unknown key %s looks like a security config, and would not be applied. Did you mean %s%s? Correct the key, or remove it."
              .formatted(
                  key,
                  meant.key(),
                  meant.kind() == Kind.NODE
                      ? ""
                      : " (for one listener, after listener.name.NAME.)"));
    }
  }

  private static String layerOf(Kind kind) {
    return kind.isMetBy("SSL") ? "TLS" : "SASL";
  }

  private static String protocolRemedy(Kind kind) {
    return "Make a listener %s or SASL_SSL in listener.security.protocol.map"
        .formatted(kind.isMetBy("SSL") ? "SSL" : "SASL_PLAINTEXT");
  }

  private static InvalidConfigException unmet(String key, String reason, String remedy) {
    return new InvalidConfigException(
        "%s is a security config that would not be applied: %s. %s, or remove the key."
            .formatted(key, reason, remedy));
  }

  /** Whether the HTTP listener or the schema registry's is set. */
  static boolean namesHttpListener(ListenerConfig.Values values) {
    return values.value(SupportedConfigs.TIDEMARK_HTTP_LISTENER) != null
        || values.value(SupportedConfigs.TIDEMARK_SCHEMAS_LISTENER) != null;
  }
}

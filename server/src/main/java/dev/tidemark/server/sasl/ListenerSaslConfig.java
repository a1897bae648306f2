package dev.tidemark.server.sasl;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.SecurityConfigs;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/** The SASL keys of one listener, resolved as Kafka does. Throws {@link InvalidConfigException}. */
public final class ListenerSaslConfig {
  static final String PLAIN = "PLAIN";
  static final String OAUTHBEARER = OAuthBearerLoginModule.OAUTHBEARER_MECHANISM;
  static final String SERVER_HANDLER =
      BrokerSecurityConfigs.SASL_SERVER_CALLBACK_HANDLER_CLASS_CONFIG;

  private static final String ENABLED = BrokerSecurityConfigs.SASL_ENABLED_MECHANISMS_CONFIG;
  private static final String MAX_FRAME = BrokerSecurityConfigs.SASL_SERVER_MAX_RECEIVE_SIZE_CONFIG;
  private static final List<String> SUPPORTED =
      List.of(PLAIN, "SCRAM-SHA-256", "SCRAM-SHA-512", OAUTHBEARER);

  /** The keys that Kafka ignores unless they have a mechanism prefix. */
  private static final List<String> PER_MECHANISM =
      List.of(
          SaslConfigs.SASL_JAAS_CONFIG,
          SERVER_HANDLER,
          SaslConfigs.SASL_LOGIN_CLASS,
          SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS);

  /**
   * Enough for large JWTs. With Kafka's default of 512 KiB, unauthenticated clients could hold all
   * request memory.
   */
  private static final int DEFAULT_MAX_FRAME_BYTES = 64 << 10;

  private final String listener;
  private final Map<String, String> texts;

  public ListenerSaslConfig(String listener, SecurityConfigs security) {
    this.listener = listener;
    this.texts = security.ofListener(listener);
    for (String key : PER_MECHANISM) {
      if (texts.containsKey(key)) {
        throw new InvalidConfigException(
            "%s needs the prefixes of a listener and a mechanism, as in %s."
                .formatted(key, key(PLAIN, key)));
      }
    }
  }

  /** Whether {@code sasl.enabled.mechanisms} is set with this listener's prefix. */
  public static boolean namesMechanisms(String listener, SecurityConfigs security) {
    return security.all().containsKey(SecurityConfigs.prefixOf(listener) + ENABLED);
  }

  String listener() {
    return listener;
  }

  /** The full name of a mechanism's key, for messages. */
  String key(String mechanism, String name) {
    return SecurityConfigs.prefixOf(listener) + ListenerName.saslMechanismPrefix(mechanism) + name;
  }

  List<String> enabled() {
    List<String> names =
        Arrays.stream(texts.getOrDefault(ENABLED, "").split(","))
            .map(String::trim)
            .filter(name -> !name.isEmpty())
            .distinct()
            .toList();
    if (names.isEmpty()) {
      throw unsupported(ENABLED, null);
    }
    names.forEach(name -> requireSupported(ENABLED, name));
    return names;
  }

  /** The mechanism that {@code key} names for this node's own connections. */
  String mechanismOf(String key) {
    String mechanism = texts.get(key);
    if (mechanism == null) {
      throw unsupported(key, null);
    }
    requireSupported(key, mechanism);
    return mechanism;
  }

  private void requireSupported(String key, String mechanism) {
    if (!SUPPORTED.contains(mechanism)) {
      throw unsupported(key, mechanism);
    }
  }

  private InvalidConfigException unsupported(String key, @Nullable String mechanism) {
    String problem;
    if (mechanism == null) {
      problem = "is not set, and Kafka's default, Kerberos (GSSAPI), is not supported";
    } else if (mechanism.equalsIgnoreCase(SaslConfigs.GSSAPI_MECHANISM)) {
      problem = "names Kerberos (GSSAPI), which is not supported";
    } else {
      problem = "names the unknown mechanism '" + mechanism + "'";
    }
    return new InvalidConfigException(
        "%s for listener %s %s: choose from %s."
            .formatted(key, listener, problem, String.join(", ", SUPPORTED)));
  }

  /** The largest frame before authentication. */
  public int maxFrameBytes() {
    if (!texts.containsKey(MAX_FRAME)) {
      return DEFAULT_MAX_FRAME_BYTES;
    }
    if (parse(Map.of(MAX_FRAME, texts.get(MAX_FRAME))).get(MAX_FRAME) instanceof Integer bytes
        && bytes > 0) {
      return bytes;
    }
    throw new InvalidConfigException(MAX_FRAME + " must be at least 1.");
  }

  /** Parsed values with Kafka's defaults, in the form that its handlers and logins expect. */
  Map<String, Object> values(String mechanism) {
    String prefix = ListenerName.saslMechanismPrefix(mechanism);
    Map<String, String> flat = new HashMap<>(texts);
    flat.keySet().removeIf(key -> key.startsWith("ssl."));
    texts.forEach((key, text) -> {
      if (key.startsWith(prefix)) {
        flat.put(key.substring(prefix.length()), text);
      }
    });
    Map<String, Object> values = new HashMap<>(flat);
    values.putAll(parse(flat));
    PER_MECHANISM.forEach(key -> values.put(prefix + key, values.get(key)));
    return values;
  }

  private Map<String, Object> parse(Map<String, String> flat) {
    try {
      return BrokerSecurityConfigs.CONFIG_DEF.parse(flat);
    } catch (ConfigException e) {
      throw new InvalidConfigException("Listener " + listener + ": " + e.getMessage());
    }
  }

  private boolean hasJaasKey(String mechanism) {
    return jaasValue(mechanism) != null;
  }

  private @Nullable String jaasValue(String mechanism) {
    return texts.get(ListenerName.saslMechanismPrefix(mechanism) + SaslConfigs.SASL_JAAS_CONFIG);
  }

  boolean hasJaas(String mechanism) {
    return hasJaasKey(mechanism) || System.getProperty(JaasConfigs.FILE_PROPERTY) != null;
  }

  /** Where {@link #jaas} comes from, for messages. */
  String jaasSource(String mechanism) {
    return hasJaasKey(mechanism)
        ? key(mechanism, SaslConfigs.SASL_JAAS_CONFIG)
        : "The KafkaServer entry of " + System.getProperty(JaasConfigs.FILE_PROPERTY);
  }

  /** The mechanism's {@code sasl.jaas.config}, or else the KafkaServer entry of the JAAS file. */
  JaasContext jaas(String mechanism) {
    Map<String, Object> values = values(mechanism);
    return JaasConfigs.load(
        key(mechanism, SaslConfigs.SASL_JAAS_CONFIG),
        jaasValue(mechanism),
        "KafkaServer",
        loginModule(mechanism),
        () -> JaasContext.loadServerContext(new ListenerName(listener), mechanism, values));
  }

  static String loginModule(String mechanism) {
    String prefix = "org.apache.kafka.common.security.";
    if (ScramMechanism.isScram(mechanism)) {
      return prefix + "scram.ScramLoginModule";
    }
    return prefix
        + mechanism.toLowerCase(Locale.ROOT)
        + (mechanism.equals(PLAIN) ? ".PlainLoginModule" : ".OAuthBearerLoginModule");
  }
}

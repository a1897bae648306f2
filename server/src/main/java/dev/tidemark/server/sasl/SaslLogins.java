package dev.tidemark.server.sasl;

import static dev.tidemark.server.sasl.ListenerSaslConfig.OAUTHBEARER;
import static dev.tidemark.server.sasl.ListenerSaslConfig.PLAIN;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.protocol.SaslLogin;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.LoginException;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.internals.SecurityManagerCompatibility;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.authenticator.DefaultLogin;
import org.apache.kafka.common.security.authenticator.LoginManager;
import org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerRefreshingLogin;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClient;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslClientCallbackHandler;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.apache.kafka.common.utils.Utils;

/**
 * Creates this node's SASL logins in the same way as kafka-clients, including token refresh. A
 * failure throws {@link InvalidConfigException}.
 */
public final class SaslLogins {
  private SaslLogins() {}

  /** The login for connections to other brokers. */
  public static SaslLogin interBroker(ListenerSaslConfig listener) {
    String key = "sasl.mechanism.inter.broker.protocol";
    String mechanism = listener.mechanismOf(key);
    requireEnabled(listener, key, mechanism);
    return ofNode(listener, mechanism);
  }

  /**
   * The login for connections to controllers. {@code hasListener} is true if this node is a
   * controller too.
   */
  public static SaslLogin controller(ListenerSaslConfig listener, boolean hasListener) {
    String key = "sasl.mechanism.controller.protocol";
    String mechanism = listener.mechanismOf(key);
    if (ScramMechanism.isScram(mechanism)) {
      throw new InvalidConfigException(
          "%s cannot be %s: SCRAM credentials are in the metadata log, which controllers can only read after they have connected to each other. Use PLAIN, OAUTHBEARER or mutual TLS on listener %s."
              .formatted(key, mechanism, listener.listener()));
    }
    if (hasListener) {
      requireEnabled(listener, key, mechanism);
    }
    return ofNode(listener, mechanism);
  }

  /** The login that a Kafka client with these configs would use. */
  public static SaslLogin ofClient(Map<String, String> configs) {
    return prepareClient(configs).get();
  }

  /** Validates a client's configs, with errors that quote no secret, and returns what logs in. */
  public static Supplier<SaslLogin> prepareClient(Map<String, String> configs) {
    String mechanism = configs.getOrDefault(SaslConfigs.SASL_MECHANISM, "");
    if (!mechanism.equals(PLAIN)
        && !mechanism.equals(OAUTHBEARER)
        && !ScramMechanism.isScram(mechanism)) {
      throw InvalidConfigException.of(
          SaslConfigs.SASL_MECHANISM,
          mechanism,
          "must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
    }
    Map<String, Object> values;
    try {
      values = new ConfigDef().withClientSaslSupport().parse(configs);
    } catch (ConfigException e) {
      throw new InvalidConfigException(String.valueOf(e.getMessage()));
    }
    JaasContext jaas =
        JaasConfigs.load(
            SaslConfigs.SASL_JAAS_CONFIG,
            configs.get(SaslConfigs.SASL_JAAS_CONFIG),
            "KafkaClient",
            ListenerSaslConfig.loginModule(mechanism),
            () -> JaasContext.loadClientContext(values));
    return () -> login(mechanism, jaas, values);
  }

  private static void requireEnabled(ListenerSaslConfig listener, String key, String mechanism) {
    if (!listener.enabled().contains(mechanism)) {
      throw new InvalidConfigException(
          "%s is %s, which is not in sasl.enabled.mechanisms of listener %s: add it there."
              .formatted(key, mechanism, listener.listener()));
    }
  }

  private static SaslLogin ofNode(ListenerSaslConfig listener, String mechanism) {
    JaasContext jaas = listener.jaas(mechanism);
    Map<String, Object> values = listener.values(mechanism);
    String module = ListenerSaslConfig.loginModule(mechanism);
    List<AppConfigurationEntry> entries = jaas.configurationEntries();
    if (!mechanism.equals(OAUTHBEARER)
        && entries.stream().allMatch(entry -> entry.getLoginModuleName().equals(module))
        && (JaasContext.configEntryOption(entries, "username", module) == null
            || JaasContext.configEntryOption(entries, "password", module) == null)) {
      throw new InvalidConfigException(
          "%s needs the options username and password, with which this node connects to others."
              .formatted(listener.jaasSource(mechanism)));
    }
    return login(mechanism, jaas, values);
  }

  private static SaslLogin login(String mechanism, JaasContext jaas, Map<String, Object> values) {
    boolean usesTokens = mechanism.equals(OAUTHBEARER);
    try {
      AuthenticateCallbackHandler handler;
      if (values.get(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS) instanceof Class<?> chosen) {
        handler = Utils.newInstance(chosen.asSubclass(AuthenticateCallbackHandler.class));
      } else {
        handler =
            usesTokens
                ? new OAuthBearerSaslClientCallbackHandler()
                : new SaslClientCallbackHandler();
      }
      handler.configure(values, mechanism, jaas.configurationEntries());
      LoginManager manager =
          LoginManager.acquireLoginManager(
              jaas,
              mechanism,
              usesTokens ? OAuthBearerRefreshingLogin.class : DefaultLogin.class,
              values);
      return new JaasLogin(mechanism, manager, handler);
    } catch (LoginException | RuntimeException e) {
      throw new InvalidConfigException("The %s login failed: %s".formatted(mechanism, reason(e)));
    }
  }

  /** One line with the failure and its root cause. */
  static String reason(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String text = failure.getMessage() + (failure.getCause() == null ? "" : " (" + root + ")");
    return text.lines().findFirst().orElse("");
  }

  /** A client for PLAIN or SCRAM. */
  static SaslClient passwordClient(String mechanism, String host, CallbackHandler credentials)
      throws SaslException {
    if (mechanism.equals(PLAIN)) {
      return Sasl.createSaslClient(
          new String[] {PLAIN}, null, "kafka", host, Map.of(), credentials);
    }
    try {
      return new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), credentials);
    } catch (NoSuchAlgorithmException e) {
      throw new SaslException("This JVM cannot run " + mechanism, e);
    }
  }

  /**
   * A login that runs Kafka's callback handler as the logged-in JAAS subject, because the handler
   * reads the credentials from the calling thread's subject.
   */
  private record JaasLogin(
      String mechanism, LoginManager manager, AuthenticateCallbackHandler handler)
      implements SaslLogin, AuthenticateCallbackHandler {
    @Override
    public SaslClient newClient(String host) throws SaslException {
      return mechanism.equals(OAUTHBEARER)
          ? new OAuthBearerSaslClient(this)
          : passwordClient(mechanism, host, this);
    }

    @Override
    public void handle(Callback[] callbacks) {
      SecurityManagerCompatibility.get()
          .callAs(
              manager.subject(),
              () -> {
                handler.handle(callbacks);
                return true;
              });
    }

    @Override
    public void configure(Map<String, ?> configs, String name, List<AppConfigurationEntry> jaas) {}

    @Override
    public void close() {
      handler.close();
      manager.release();
    }
  }
}

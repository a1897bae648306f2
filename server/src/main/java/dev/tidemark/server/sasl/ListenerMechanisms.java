package dev.tidemark.server.sasl;

import static dev.tidemark.server.sasl.ListenerSaslConfig.OAUTHBEARER;
import static dev.tidemark.server.sasl.ListenerSaslConfig.PLAIN;
import static dev.tidemark.server.sasl.ListenerSaslConfig.SERVER_HANDLER;
import static java.util.Objects.requireNonNull;

import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.network.SaslMechanisms;
import java.security.NoSuchAlgorithmException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;
import org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.ScramImage;

/**
 * Creates kafka-clients' SASL servers for one listener's mechanisms, and owns their callback
 * handlers.
 */
public final class ListenerMechanisms implements SaslMechanisms, AutoCloseable {
  private final ListenerSaslConfig config;
  private final Map<String, Mechanism> mechanisms = new LinkedHashMap<>();

  private record Mechanism(AuthenticateCallbackHandler handler, long maxSessionMs) {}

  /**
   * Configures the callback handlers. For OAUTHBEARER, this fetches the JWKS. Throws {@link
   * InvalidConfigException}.
   *
   * @param credentials returns the current SCRAM credentials; called on any thread
   */
  public ListenerMechanisms(ListenerSaslConfig config, Supplier<ScramImage> credentials) {
    this.config = config;
    try {
      config.enabled().forEach(name -> mechanisms.put(name, configure(name, credentials)));
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private Mechanism configure(String name, Supplier<ScramImage> credentials) {
    Map<String, Object> values = config.values(name);
    try {
      AuthenticateCallbackHandler handler = newHandler(name, values, credentials);
      handler.configure(values, name, jaasEntries(name, handler));
      Object maxSessionMs = values.get(BrokerSecurityConfigs.CONNECTIONS_MAX_REAUTH_MS_CONFIG);
      return new Mechanism(handler, (Long) requireNonNull(maxSessionMs));
    } catch (InvalidConfigException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new InvalidConfigException(
          "%s cannot be set up for listener %s: %s"
              .formatted(name, config.listener(), SaslLogins.reason(e)));
    }
  }

  private AuthenticateCallbackHandler newHandler(
      String name, Map<String, Object> values, Supplier<ScramImage> credentials) {
    Class<?> chosen = (Class<?>) values.get(SERVER_HANDLER);
    if (name.equals(OAUTHBEARER)
        && (chosen == null || chosen == OAuthBearerValidatorCallbackHandler.class)) {
      if (values.get(SaslConfigs.SASL_OAUTHBEARER_JWT_VALIDATOR_CLASS)
          != DefaultJwtValidator.class) {
        return new OAuthBearerValidatorCallbackHandler();
      }
      if (values.get(SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL) == null) {
        // Kafka would accept unsigned tokens, with which anybody can be any user.
        throw new InvalidConfigException(
            "OAUTHBEARER on listener %s cannot verify tokens: set %s, or name another validator in %s."
                .formatted(
                    config.listener(),
                    SaslConfigs.SASL_OAUTHBEARER_JWKS_ENDPOINT_URL,
                    config.key(name, SERVER_HANDLER)));
      }
      return new JwksCallbackHandler();
    }
    if (chosen != null) {
      return Utils.newInstance(chosen.asSubclass(AuthenticateCallbackHandler.class));
    }
    return name.equals(PLAIN)
        ? new PlainServerCallbackHandler()
        : new ScramCallbackHandler(name, credentials);
  }

  /**
   * Returns the mechanism's JAAS entries. Unlike in Kafka, only PLAIN requires a JAAS config,
   * because its users are listed there.
   */
  private List<AppConfigurationEntry> jaasEntries(
      String name, AuthenticateCallbackHandler handler) {
    String module = ListenerSaslConfig.loginModule(name);
    boolean listsUsers = handler.getClass() == PlainServerCallbackHandler.class;
    if (!listsUsers && !config.hasJaas(name)) {
      return List.of(
          new AppConfigurationEntry(
              module, AppConfigurationEntry.LoginModuleControlFlag.REQUIRED, Map.of()));
    }
    List<AppConfigurationEntry> entries = config.jaas(name).configurationEntries();
    if (listsUsers
        && entries.stream()
            .filter(entry -> entry.getLoginModuleName().equals(module))
            .flatMap(entry -> entry.getOptions().keySet().stream())
            .noneMatch(option -> option.startsWith("user_"))) {
      throw new InvalidConfigException(
          "%s names no user: give %s an option user_NAME=\"PASSWORD\" for each."
              .formatted(config.jaasSource(name), module));
    }
    return entries;
  }

  @Override
  public List<String> enabled() {
    return List.copyOf(mechanisms.keySet());
  }

  @Override
  public long maxSessionMs(String mechanism) {
    return requireNonNull(mechanisms.get(mechanism)).maxSessionMs();
  }

  @Override
  public SaslServer newServer(String mechanism) throws SaslException {
    AuthenticateCallbackHandler handler = requireNonNull(mechanisms.get(mechanism)).handler();
    try {
      return switch (mechanism) {
        case PLAIN -> new PlainSaslServer(handler);
        case OAUTHBEARER -> new OAuthBearerSaslServer(handler);
        default -> TwoNonceScramServer.of(mechanism, handler);
      };
    } catch (NoSuchAlgorithmException e) {
      throw new SaslException("This JVM cannot run " + mechanism, e);
    }
  }

  @Override
  public void close() {
    mechanisms.values().forEach(mechanism -> mechanism.handler().close());
  }
}

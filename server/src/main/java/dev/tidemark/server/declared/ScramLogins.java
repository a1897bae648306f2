package dev.tidemark.server.declared;

import dev.tidemark.server.call.Caller;
import java.io.IOException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import javax.security.sasl.AuthenticationException;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.utils.Utils;

/** Tries logins on the listener, and with the mechanism, that a client's own configs use. */
public final class ScramLogins implements Logins {
  private static final String JAAS = "sasl.jaas.config";

  private final Map<String, String> configs;
  private final ScramMechanism mechanism;

  private ScramLogins(Map<String, String> configs, ScramMechanism mechanism) {
    this.configs = configs;
    this.mechanism = mechanism;
  }

  /** The configs' {@code bootstrap.servers} must be the address of one broker that responds. */
  public static Logins of(Properties client) {
    Map<String, String> configs = new HashMap<>();
    client.forEach((key, value) -> configs.put(key.toString(), value.toString()));
    var mechanism =
        ScramMechanism.fromMechanismName(configs.getOrDefault("sasl.mechanism", "").strip());
    boolean isSasl =
        configs.getOrDefault("security.protocol", "").toUpperCase(Locale.ROOT).contains("SASL_");
    return isSasl && mechanism != ScramMechanism.UNKNOWN
        ? new ScramLogins(configs, mechanism)
        : NONE;
  }

  @Override
  public Optional<String> ownUser() {
    String jaas = configs.get(JAAS);
    return JaasContext.loadClientContext(jaas == null ? Map.of() : Map.of(JAAS, new Password(jaas)))
        .configurationEntries()
        .stream()
        .flatMap(entry -> Stream.ofNullable(entry.getOptions().get("username")))
        .map(Object::toString)
        .findFirst();
  }

  @Override
  public Optional<ScramMechanism> mechanism() {
    return Optional.of(mechanism);
  }

  @Override
  public boolean rejects(String user, String password) throws IOException {
    Map<String, String> login = new HashMap<>(configs);
    login.put(
        JAAS,
        "%s required username=%s password=%s;"
            .formatted(ScramLoginModule.class.getName(), quoted(user), quoted(password)));
    String address = configs.getOrDefault("bootstrap.servers", "");
    try (Caller caller = Caller.of(login)) {
      ApiMessage _ =
          caller.call(
              Utils.getHost(address), Utils.getPort(address), new ApiVersionsRequestData(), 0);
      return false;
    } catch (AuthenticationException e) {
      if (e.getCause() instanceof SaslAuthenticationException) {
        return true;
      }
      throw e;
    }
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}

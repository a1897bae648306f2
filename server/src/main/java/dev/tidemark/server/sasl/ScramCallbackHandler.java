package dev.tidemark.server.sasl;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.apache.kafka.image.ScramImage;
import org.apache.kafka.metadata.ScramCredentialData;

/** Looks up a user's SCRAM credential in the committed metadata. */
final class ScramCallbackHandler implements AuthenticateCallbackHandler {
  private final ScramMechanism mechanism;
  private final Supplier<ScramImage> credentials;

  ScramCallbackHandler(String mechanism, Supplier<ScramImage> credentials) {
    this.mechanism = ScramMechanism.fromMechanismName(mechanism);
    this.credentials = credentials;
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    String user = "";
    for (Callback callback : callbacks) {
      switch (callback) {
        case NameCallback name -> user = name.getDefaultName();
        case DelegationTokenCredentialCallback _ ->
            throw new SaslAuthenticationException(
                "Delegation tokens are not supported; authenticate as a SCRAM user, without tokenauth");
        case ScramCredentialCallback lookup -> {
          ScramCredentialData found =
              credentials.get().mechanisms().getOrDefault(mechanism, Map.of()).get(user);
          if (found != null) {
            lookup.scramCredential(found.toCredential());
          }
        }
        default -> throw new UnsupportedCallbackException(callback);
      }
    }
  }

  @Override
  public void configure(Map<String, ?> configs, String name, List<AppConfigurationEntry> jaas) {}

  @Override
  public void close() {}
}

package dev.tidemark.network;

import dev.tidemark.protocol.SaslLogin;
import java.util.List;
import java.util.Map;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;

/** PLAIN under two mechanism names. Each user's password is the user name followed by "-secret". */
final class Passwords implements SaslMechanisms {
  static final String OTHER = "OTHER";

  long maxSessionMs;
  int checks;

  @Override
  public List<String> enabled() {
    return List.of("PLAIN", OTHER);
  }

  @Override
  public long maxSessionMs(String mechanism) {
    return maxSessionMs;
  }

  @Override
  public SaslServer newServer(String mechanism) {
    return new PlainSaslServer(callbacks -> {
      checks++;
      String user = ((NameCallback) callbacks[0]).getDefaultName();
      PlainAuthenticateCallback check = (PlainAuthenticateCallback) callbacks[1];
      check.authenticated(new String(check.password()).equals(user + "-secret"));
    });
  }

  static SaslLogin login(String user, String password) {
    return new SaslLogin() {
      @Override
      public String mechanism() {
        return "PLAIN";
      }

      @Override
      public SaslClient newClient(String host) throws SaslException {
        return Sasl.createSaslClient(
            new String[] {"PLAIN"},
            null,
            "kafka",
            host,
            Map.of(),
            callbacks -> {
              ((NameCallback) callbacks[0]).setName(user);
              ((PasswordCallback) callbacks[1]).setPassword(password.toCharArray());
            });
      }

      @Override
      public void close() {}
    };
  }
}

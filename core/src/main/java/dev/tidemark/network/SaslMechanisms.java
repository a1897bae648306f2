package dev.tidemark.network;

import java.util.List;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/**
 * The SASL mechanisms of one listener. This is a port because mechanisms read files, call identity
 * providers and generate nonces. Thread-safe.
 */
public interface SaslMechanisms {
  /** {@code sasl.enabled.mechanisms}, in its order. */
  List<String> enabled();

  /** {@code connections.max.reauth.ms} of an enabled mechanism; 0 or less sets no limit. */
  long maxSessionMs(String mechanism);

  /**
   * Starts an exchange with an enabled mechanism. This method and the server's methods may block.
   * Messages of the server's exceptions may contain secrets, except for
   * SaslAuthenticationException.
   */
  SaslServer newServer(String mechanism) throws SaslException;
}

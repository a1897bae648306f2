package dev.tidemark.network;

import java.util.List;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;

/**
 * The SASL mechanisms of one listener. A port, because mechanisms read files, call identity
 * providers and draw nonces. Safe for several threads.
 */
public interface SaslMechanisms {
  /** {@code sasl.enabled.mechanisms}, in its order. */
  List<String> enabled();

  /** {@code connections.max.reauth.ms} of an enabled mechanism; 0 or less sets no limit. */
  long maxSessionMs(String mechanism);

  /**
   * Starts an exchange with an enabled mechanism. This call and the server's may block. Of the
   * server's exceptions, only a SaslAuthenticationException has a message free of secrets.
   */
  SaslServer newServer(String mechanism) throws SaslException;
}

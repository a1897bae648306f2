package dev.tidemark.protocol;

import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;

/** The credentials with which this process authenticates. Thread-safe. */
public interface SaslLogin extends AutoCloseable {
  String mechanism();

  /**
   * Starts an exchange with the node at {@code host}. This method and the client's methods may
   * block.
   */
  SaslClient newClient(String host) throws SaslException;

  /** Stops refreshing the credentials. */
  @Override
  void close();
}

package dev.tidemark.protocol;

import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;

/** The credentials with which this process authenticates. Safe for several threads. */
public interface SaslLogin extends AutoCloseable {
  String mechanism();

  /** Starts an exchange with the node at {@code host}. This call and the client's may block. */
  SaslClient newClient(String host) throws SaslException;

  /** Stops refreshing the credentials. */
  @Override
  void close();
}

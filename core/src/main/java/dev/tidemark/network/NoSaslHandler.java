package dev.tidemark.network;

import org.apache.kafka.common.errors.IllegalSaslStateException;

/**
 * Rejects SaslHandshake and SaslAuthenticate when no authentication is in progress. Otherwise the
 * connection's {@link SaslSession} handles them.
 */
public final class NoSaslHandler implements RequestHandler {
  @Override
  public void handle(Request request) {
    ClientContext client = request.client();
    request.fail(
        new IllegalSaslStateException(
            client.securityProtocol().name.startsWith("SASL_")
                ? "The connection is already authenticated"
                : "This listener does not use SASL; set security.protocol to "
                    + client.securityProtocol()));
  }
}

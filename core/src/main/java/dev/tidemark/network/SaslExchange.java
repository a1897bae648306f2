package dev.tidemark.network;

import java.io.IOException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.authenticator.SaslInternalConfigs;
import org.jspecify.annotations.Nullable;

/** The server's side of one authentication. Its steps run in the background, one at a time. */
final class SaslExchange {
  /**
   * SCRAM needs two steps. Without a limit, OAUTHBEARER would let a client try token after token.
   */
  private static final int MAX_STEPS = 2;

  private final SaslMechanisms mechanisms;
  private final String mechanism;
  private @Nullable SaslServer server;
  private int steps;
  private volatile boolean cancelled;

  /**
   * The result of evaluating one token.
   *
   * @param user null until the exchange is complete
   * @param expiresAtMs when the credential expires, on the wall clock; null if it does not
   */
  @SuppressWarnings("ArrayRecordComponent") // passed on once, never compared
  record Step(byte[] challenge, @Nullable String user, @Nullable Long expiresAtMs) {}

  SaslExchange(SaslMechanisms mechanisms, String mechanism) {
    this.mechanisms = mechanisms;
    this.mechanism = mechanism;
  }

  String mechanism() {
    return mechanism;
  }

  /** Skips a step that is still queued, so that closed connections cannot pile up work. */
  void cancel() {
    cancelled = true;
  }

  Step evaluate(byte[] token) throws IOException {
    if (cancelled || ++steps > MAX_STEPS) {
      throw new IOException("The SASL exchange has ended");
    }
    if (server == null) {
      server = mechanisms.newServer(mechanism);
    }
    byte[] response = server.evaluateResponse(token);
    byte[] challenge = response == null ? new byte[0] : response;
    if (!server.isComplete()) {
      return new Step(challenge, null, null);
    }
    Object expiresAtMs =
        server.getNegotiatedProperty(
            SaslInternalConfigs.CREDENTIAL_LIFETIME_MS_SASL_NEGOTIATED_PROPERTY_KEY);
    return new Step(challenge, server.getAuthorizationID(), (Long) expiresAtMs);
  }
}

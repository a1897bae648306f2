package dev.tidemark.network;

import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Rejects the delegation token APIs as a Kafka broker without a token secret does. They are
 * advertised because franz-go mistakes a broker without them for Kafka 1.0.
 */
public final class NoDelegationTokensHandler implements RequestHandler {
  private static final long NO_EXPIRY = -1;

  @Override
  public void handle(Request request) {
    boolean anonymous =
        request.context().securityProtocol() == SecurityProtocol.PLAINTEXT
            || request.context().principal().equals(KafkaPrincipal.ANONYMOUS);
    Errors error =
        anonymous
            ? Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED
            : Errors.DELEGATION_TOKEN_AUTH_DISABLED;
    switch (request.api()) {
      case RENEW_DELEGATION_TOKEN ->
          request.respond(
              new RenewDelegationTokenResponseData()
                  .setErrorCode(error.code())
                  .setExpiryTimestampMs(NO_EXPIRY));
      case EXPIRE_DELEGATION_TOKEN ->
          request.respond(
              new ExpireDelegationTokenResponseData()
                  .setErrorCode(error.code())
                  .setExpiryTimestampMs(NO_EXPIRY));
      default -> request.fail(error.exception());
    }
  }
}

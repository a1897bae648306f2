package dev.tidemark.server.sasl;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.CloseableVerificationKeyResolver;
import org.apache.kafka.common.security.oauthbearer.internals.secured.VerificationKeyResolverFactory;
import org.apache.kafka.common.utils.Utils;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.lang.UnresolvableKeyException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates tokens with Kafka's JWT validator (KIP-768). It replaces Kafka's own handler, which
 * logs every rejected token with a stack trace and never stops the thread that refreshes the keys.
 */
final class JwksCallbackHandler implements AuthenticateCallbackHandler {
  private static final Logger LOG = LoggerFactory.getLogger(JwksCallbackHandler.class);
  private static final long LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private @Nullable CloseableVerificationKeyResolver keys;
  private @Nullable JwtValidator validator;
  private long nextLogNs = System.nanoTime();

  @Override
  public void configure(
      Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> jaas) {
    // Make the configs unique: for equal configs the factory returns a shared resolver, even if it
    // is already closed.
    Map<String, Object> unique = new HashMap<>(configs);
    unique.put("tidemark.resolver", new Object());
    keys = VerificationKeyResolverFactory.get(unique, mechanism, jaas);
    try {
      keys.configure(unique, mechanism, jaas);
      validator = new DefaultJwtValidator(keys);
      validator.configure(configs, mechanism, jaas);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (!(callback instanceof OAuthBearerValidatorCallback validation)) {
        throw new UnsupportedCallbackException(callback); // extensions, which nothing here uses
      }
      try {
        validation.token(requireNonNull(validator).validate(validation.tokenValue()));
      } catch (JwtValidatorException e) {
        if (shouldLog()) {
          LOG.info("Rejected an OAUTHBEARER token: {}.", reason(e));
        }
        validation.error("invalid_token", null, null);
      }
    }
  }

  private synchronized boolean shouldLog() {
    long nowNs = System.nanoTime();
    if (nowNs - nextLogNs < 0) {
      return false;
    }
    nextLogNs = nowNs + LOG_INTERVAL_NS;
    return true;
  }

  /**
   * Describes why a token was rejected, without using the library's messages, which quote the
   * token.
   */
  private static String reason(JwtValidatorException rejection) {
    if (!(rejection.getCause() instanceof InvalidJwtException invalid)) {
      return "it is not a JWT, or its subject or scope claim is not usable";
    }
    if (invalid.getCause() instanceof UnresolvableKeyException) {
      return "the JWKS has no key for it";
    }
    return invalid.getErrorDetails().stream()
        .map(error ->
            switch (error.getErrorCode()) {
              case ErrorCodes.EXPIRED -> "it has expired";
              case ErrorCodes.NOT_YET_VALID -> "it is not valid yet";
              case ErrorCodes.SIGNATURE_INVALID -> "its signature is wrong";
              case ErrorCodes.AUDIENCE_INVALID, ErrorCodes.AUDIENCE_MISSING ->
                  "its audience is not sasl.oauthbearer.expected.audience";
              case ErrorCodes.ISSUER_INVALID, ErrorCodes.ISSUER_MISSING ->
                  "its issuer is not sasl.oauthbearer.expected.issuer";
              default -> "it is malformed, unsigned, or lacks exp or iat";
            })
        .distinct()
        .collect(Collectors.joining("; "));
  }

  @Override
  public void close() {
    Utils.closeQuietly(keys, "JWKS resolver");
  }
}

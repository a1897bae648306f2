package dev.tidemark.server.http;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.env.Shard;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.server.sasl.HttpAuthenticator;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates HTTP requests, and authorizes them with the node's authorizer. Used on the
 * listener's event loop.
 */
public final class HttpSecurity {
  private static final Logger LOG = LoggerFactory.getLogger(HttpSecurity.class);
  private static final long AUTHORIZATION_TIMEOUT_MS = 5_000;

  private final boolean requiresAuthentication;
  private final HttpAuthenticator credentials;
  private final ClientErrorLogLimiter errors;
  private final @Nullable LocalBroker authorizing;

  /** {@code authorizing} calls the shard that owns the authorizer; null if there is none. */
  public HttpSecurity(
      BrokerConfig config,
      HttpAuthenticator credentials,
      Shard loop,
      @Nullable LocalBroker authorizing) {
    this.requiresAuthentication =
        !credentials.challenges().isEmpty() || anyListenerAuthenticates(config);
    this.credentials = credentials;
    this.errors = new ClientErrorLogLimiter(loop.clock(), loop.timers());
    this.authorizing = authorizing;
  }

  /**
   * Whether any listener authenticates its clients, in which case HTTP must too. One such listener
   * is enough, because a PLAINTEXT listener on the same node may be confined to a private network,
   * with {@code User:ANONYMOUS} as a super user.
   */
  private static boolean anyListenerAuthenticates(BrokerConfig config) {
    ListenerConfig all = config.allListeners();
    return (config.usesHttps() && requiresCertificate(config, SecurityConfigs.HTTP_LISTENER))
        || (config.cluster().isBroker() ? all.clients() : all.controllers())
            .stream()
                .anyMatch(one ->
                    ListenerProtocols.usesSasl(one.securityProtocol())
                        || (ListenerProtocols.usesTls(one.securityProtocol())
                            && requiresCertificate(config, one.name())));
  }

  private static boolean requiresCertificate(BrokerConfig config, String listener) {
    return "required"
        .equalsIgnoreCase(config.security().ofListener(listener).get("ssl.client.auth"));
  }

  public boolean requiresAuthentication() {
    return requiresAuthentication;
  }

  /** Sets the call's principal, or fails with a 401 error. Completes on the event loop. */
  CompletableFuture<Void> authenticate(HttpCall call) {
    String header = call.header("Authorization");
    if (!requiresAuthentication || call.isAuthenticated()) {
      return CompletableFuture.completedFuture(null);
    }
    if (header.isEmpty() || credentials.challenges().isEmpty()) {
      return CompletableFuture.failedFuture(unauthenticated("This node requires authentication."));
    }
    call.setAuthenticating(true);
    return credentials
        .authenticate(header)
        .handleAsync(
            (principal, failure) -> {
              call.setAuthenticating(false);
              if (failure != null) {
                throw overloaded(failure);
              }
              call.authenticateAs(principal.orElseThrow(() -> wrongCredentials(call)));
              return null;
            },
            call.loop());
  }

  private static RuntimeException overloaded(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof RejectedExecutionException
        ? HttpException.unavailable(
            Errors.REQUEST_TIMED_OUT, "Too many authentications are waiting. Retry.")
        : new CompletionException(cause);
  }

  private HttpException wrongCredentials(HttpCall call) {
    if (errors.shouldLog(ClientErrorLogLimiter.Kind.AUTHENTICATION_FAILED)) {
      LOG.info("Failed authentication of an HTTP request from {}", call.address().getHostAddress());
    }
    return unauthenticated("The credentials are wrong or have expired.");
  }

  private HttpException unauthenticated(String cause) {
    List<String> challenges = credentials.challenges();
    String remedy;
    if (challenges.isEmpty()) {
      remedy =
          " Present a client certificate over https, which needs tidemark.http.ssl.enable=true.";
    } else if (challenges.stream().allMatch(one -> one.startsWith("Bearer"))) {
      remedy =
          " Send a bearer token. Passwords need listener.name.http.sasl.enabled.mechanisms on this node.";
    } else {
      remedy = " Send a SASL user's name and password (curl -u), or a bearer token.";
    }
    // RFC 9110 requires a challenge in every 401, and has no scheme for certificates.
    return new HttpException(HttpResponseStatus.UNAUTHORIZED, "UNAUTHENTICATED", cause + remedy)
        .withHeader(
            "WWW-Authenticate",
            challenges.isEmpty()
                ? "ClientCertificate realm=\"tidemark\""
                : String.join(", ", challenges));
  }

  /**
   * Authenticates and authorizes the caller, or fails with a 401, 403 or 503 error. Completes on
   * the event loop.
   */
  CompletableFuture<Void> admit(RouteRule rule, HttpCall call, Parameters parameters) {
    if (rule.isPublic()) {
      return CompletableFuture.completedFuture(null);
    }
    LocalBroker node = authorizing;
    if (node == null) {
      return authenticate(call);
    }
    return authenticate(call)
        .thenCompose(authenticated -> authorize(node, rule, call, parameters))
        .thenRunAsync(() -> {}, call.loop());
  }

  private static CompletableFuture<Void> authorize(
      LocalBroker node, RouteRule rule, HttpCall call, Parameters parameters) {
    return node.call(
        AUTHORIZATION_TIMEOUT_MS,
        (broker, done) -> {
          try {
            rule.check(Objects.requireNonNull(call.permissionsAt(broker)), parameters);
          } catch (AuthorizerNotReadyException e) {
            throw HttpException.unavailable(
                Errors.BROKER_NOT_AVAILABLE, "The ACLs are not loaded yet; see /readyz.");
          }
          done.complete(null);
        });
  }
}

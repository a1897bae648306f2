package dev.tidemark.network;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The authentication of one connection (KIP-43, KIP-152) and its re-authentications (KIP-368).
 * Every frame passes {@link #admit}, which admits only what the state allows:
 *
 * <pre>
 * HANDSHAKE      ApiVersions; SaslHandshake leads to TOKENS, in version 0 to BARE_TOKENS
 * TOKENS         SaslAuthenticate, until AUTHENTICATED or ENDED
 * BARE_TOKENS    tokens without a request header, until AUTHENTICATED or ENDED
 * AUTHENTICATED  everything until the session expires; SaslHandshake leads to TOKENS again
 * ENDED          nothing
 * </pre>
 *
 * The connection starts no request while a SASL request is in flight, so steps never overlap.
 */
final class SaslSession {
  /** A client repeats ApiVersions when its first version is too new. */
  private static final int MAX_API_VERSIONS_REQUESTS = 3;

  private static final long NEVER = Long.MAX_VALUE;

  private enum State {
    HANDSHAKE,
    TOKENS,
    BARE_TOKENS,
    AUTHENTICATED,
    ENDED
  }

  private final SaslListener listener;
  private final ClientConnection connection;
  private final Shard shard;
  private State state = State.HANDSHAKE;
  private int apiVersionsRequests;
  private @Nullable SaslExchange exchange;
  private @Nullable String user;
  private long expiresAtMs = NEVER; // monotonic
  private Timers.@Nullable Timer deadline;

  SaslSession(SaslListener listener, ClientConnection connection, Shard shard) {
    this.listener = listener;
    this.connection = connection;
    this.shard = shard;
  }

  void start() {
    listener.addPending(connection.client().address(), this);
    armDeadline();
  }

  /** True once the first authentication has succeeded. */
  boolean hasUser() {
    return user != null;
  }

  /**
   * Throws {@link InvalidRequestException} for a frame that the current state does not allow.
   * Returns a SaslAuthenticate request for a bare token, and null for a frame that the caller must
   * parse.
   */
  @Nullable ReceivedRequest admit(ByteBuffer frame) {
    if (state == State.BARE_TOKENS) {
      return asAuthenticateRequest(frame);
    }
    short api = frame.remaining() < Short.BYTES ? -1 : frame.getShort(frame.position());
    boolean isHandshake = api == ApiKeys.SASL_HANDSHAKE.id;
    if (state == State.AUTHENTICATED) {
      if (expiresAtMs != NEVER && !isHandshake && shard.clock().monotonicMs() >= expiresAtMs) {
        throw new InvalidRequestException(
            "its SASL session has expired without a re-authentication (connections.max.reauth.ms, or the token's lifetime)");
      }
    } else if (!(state == State.HANDSHAKE ? isHandshake || allowsApiVersions(api) : isToken(api))) {
      throw new InvalidRequestException(
          "it sent %s without completing the SASL handshake; set its security.protocol to %s"
              .formatted(
                  ApiKeys.hasId(api) ? ApiKeys.forId(api).name : "no Kafka request",
                  connection.client().securityProtocol()));
    }
    return null;
  }

  private boolean allowsApiVersions(short api) {
    return api == ApiKeys.API_VERSIONS.id && ++apiVersionsRequests <= MAX_API_VERSIONS_REQUESTS;
  }

  private boolean isToken(short api) {
    return state == State.TOKENS && api == ApiKeys.SASL_AUTHENTICATE.id;
  }

  private static ReceivedRequest asAuthenticateRequest(ByteBuffer frame) {
    byte[] token = new byte[frame.remaining()];
    frame.get(token);
    return new ReceivedRequest(
        new RequestHeader(ApiKeys.SASL_AUTHENTICATE, (short) 0, "", 0),
        new SaslAuthenticateRequest(
            new SaslAuthenticateRequestData().setAuthBytes(token), (short) 0),
        false,
        token.length);
  }

  /** Handles the request and returns true if it is part of an authentication. */
  boolean handle(Request request) {
    boolean mayReauthenticate = expiresAtMs != NEVER && request.version() > 0;
    if (request.api() == ApiKeys.SASL_HANDSHAKE
        && (state == State.HANDSHAKE || mayReauthenticate)) {
      onHandshake(request);
      return true;
    }
    if (state == State.TOKENS || state == State.BARE_TOKENS) {
      onToken(request);
      return true;
    }
    return false;
  }

  private void onHandshake(Request request) {
    String mechanism = request.data(SaslHandshakeRequestData.class).mechanism();
    SaslHandshakeResponseData response =
        new SaslHandshakeResponseData().setMechanisms(listener.mechanisms().enabled());
    if (!response.mechanisms().contains(mechanism)) {
      fail(
          request,
          response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()),
          "it requested %s, but sasl.enabled.mechanisms is %s"
              .formatted(
                  mechanism.matches("[\\w-]{1,20}") ? mechanism : "an unknown mechanism",
                  String.join(",", response.mechanisms())));
      return;
    }
    if (hasUser()) {
      armDeadline();
    }
    // Re-authenticating with another mechanism is rejected at the first token, since that response
    // can carry an error message.
    String first = exchange == null ? mechanism : exchange.mechanism();
    exchange = first.equals(mechanism) ? new SaslExchange(listener.mechanisms(), mechanism) : null;
    state = request.version() == 0 ? State.BARE_TOKENS : State.TOKENS;
    request.respond(response);
  }

  private void onToken(Request request) {
    SaslExchange current = exchange;
    byte[] token = request.data(SaslAuthenticateRequestData.class).authBytes();
    if (current == null) {
      reject(request, "Cannot change the SASL mechanism during re-authentication");
    } else if (token.length > listener.limits().maxFrameBytes()) {
      reject(request, "The SASL token is larger than sasl.server.max.receive.size");
    } else {
      // One queue for each mechanism: a slow identity provider delays only its own clients.
      listener
          .background()
          .run(
              current.mechanism(),
              () -> current.evaluate(token),
              Reply.of(
                  step -> request.runContinuation(() -> onEvaluated(request, step)),
                  failure -> request.runContinuation(() -> onEvaluationFailed(request, failure))));
    }
  }

  private void onEvaluationFailed(Request request, Throwable failure) {
    if (state != State.ENDED) {
      // Other exceptions may quote the client's token, or reveal whether the user exists.
      reject(
          request,
          failure instanceof SaslAuthenticationException
              ? String.valueOf(failure.getMessage())
              : "Authentication failed during %sauthentication due to invalid credentials with SASL mechanism %s"
                  .formatted(hasUser() ? "re-" : "", requireNonNull(exchange).mechanism()));
    }
  }

  private void onEvaluated(Request request, SaslExchange.Step step) {
    if (state == State.ENDED) {
      return;
    }
    String name = step.user();
    if (name != null && user != null && !user.equals(name)) {
      reject(request, "Cannot change principals during re-authentication");
      return;
    }
    boolean isBare = state == State.BARE_TOKENS;
    long lifetimeMs = name == null ? 0 : transitionToAuthenticated(name, step.expiresAtMs());
    if (isBare) {
      request.respondWithToken(step.challenge());
    } else {
      request.respond(
          new SaslAuthenticateResponseData()
              .setAuthBytes(step.challenge())
              .setSessionLifetimeMs(lifetimeMs));
    }
  }

  /** Returns the session's lifetime, or 0 if it never expires. */
  private long transitionToAuthenticated(String name, @Nullable Long credentialExpiresAtMs) {
    long maxMs = listener.mechanisms().maxSessionMs(requireNonNull(exchange).mechanism());
    long lifetimeMs = maxMs > 0 ? maxMs : NEVER;
    if (credentialExpiresAtMs != null) {
      lifetimeMs =
          Math.min(lifetimeMs, Math.max(1, credentialExpiresAtMs - shard.clock().wallMs()));
    }
    // Clients convert the lifetime to nanoseconds; beyond a century that would overflow.
    boolean expires = lifetimeMs < Long.MAX_VALUE / 3_000_000;
    expiresAtMs = expires ? shard.clock().monotonicMs() + lifetimeMs : NEVER;
    state = State.AUTHENTICATED;
    user = name;
    stopWaiting();
    connection.onAuthenticated(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name));
    return expires ? lifetimeMs : 0;
  }

  private void reject(Request request, String message) {
    ApiMessage response =
        new SaslAuthenticateResponseData()
            .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
            .setErrorMessage(message);
    fail(request, state == State.BARE_TOKENS ? null : response, message);
  }

  /**
   * Responds and closes the connection after a delay, which slows down password guessing. Until
   * then, the connection counts toward the limit on unauthenticated connections.
   */
  private void fail(Request request, @Nullable ApiMessage response, String reason) {
    state = State.ENDED;
    cancelDeadline();
    deadline =
        shard
            .timers()
            .schedule(
                listener.limits().failureDelayMs(),
                () -> {
                  if (response != null) {
                    request.respond(response);
                  }
                  connection.closeUnauthenticated(reason);
                });
  }

  private void armDeadline() {
    long timeoutMs = listener.limits().timeoutMs();
    deadline =
        shard
            .timers()
            .schedule(
                timeoutMs,
                () ->
                    connection.closeUnauthenticated(
                        "it did not finish within %d ms (tidemark.sasl.handshake.timeout.ms)"
                            .formatted(timeoutMs)));
  }

  /** Closes the connection in favor of a newer one. */
  void evict() {
    connection.closeUnauthenticated(
        "%d connections are authenticating (tidemark.sasl.max.pending.connections)"
            .formatted(listener.limits().maxPending()));
  }

  void onClosed() {
    state = State.ENDED;
    if (exchange != null) {
      exchange.cancel();
    }
    stopWaiting();
  }

  private void stopWaiting() {
    cancelDeadline();
    listener.removePending(connection.client().address(), this);
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel();
      deadline = null;
    }
  }
}

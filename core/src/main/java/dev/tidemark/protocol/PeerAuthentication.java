package dev.tidemark.protocol;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The client side of SASL on one connection to another node, with re-authentication (KIP-368). */
final class PeerAuthentication {
  private static final short HANDSHAKE_VERSION = 1;
  private static final short AUTHENTICATE_VERSION = 2;

  /**
   * Re-authenticates after this fraction of the session's lifetime, which leaves time for requests
   * that the peer has received but not yet started.
   */
  private static final double REAUTH_LIFETIME_FRACTION = 0.8;

  /** The connection; it ignores all calls once it has ended. */
  interface Channel {
    void exchange(ApiKeys api, short version, ApiMessage request, Consumer<ApiMessage> response);

    void onAuthenticated();

    void onRejected(String reason);

    /** The peer lacks the SASL requests, or their versions. */
    void onUnsupported();
  }

  private final SaslDialer dialer;
  private final String host;
  private final Channel channel;
  private boolean needsVersions;
  private short authenticateVersion = AUTHENTICATE_VERSION;
  private boolean running;
  private long reauthAtMs = Long.MIN_VALUE;
  private @Nullable SaslClient client; // used by one background step at a time

  PeerAuthentication(SaslDialer dialer, String host, boolean negotiates, Channel channel) {
    this.needsVersions = negotiates;
    this.dialer = dialer;
    this.host = host;
    this.channel = channel;
  }

  /**
   * Returns true if a request may be sent now. Otherwise starts an authentication, unless one is in
   * progress.
   */
  boolean ensureAuthenticated() {
    if (!running && dialer.clock().monotonicMs() >= reauthAtMs) {
      running = true;
      client = null;
      if (needsVersions) {
        channel.exchange(
            ApiKeys.API_VERSIONS,
            (short) 0,
            new ApiVersionsRequestData(),
            response -> onVersions((ApiVersionsResponseData) response));
      } else {
        sendHandshake();
      }
    }
    return !running;
  }

  private void onVersions(ApiVersionsResponseData response) {
    var supported = response.apiKeys().find(ApiKeys.SASL_AUTHENTICATE.id);
    // Version 1 of the handshake only announces that SaslAuthenticate follows (KIP-152).
    if (supported == null || supported.minVersion() > AUTHENTICATE_VERSION) {
      channel.onUnsupported();
      return;
    }
    needsVersions = false;
    authenticateVersion = (short) Math.min(AUTHENTICATE_VERSION, supported.maxVersion());
    sendHandshake();
  }

  private void sendHandshake() {
    channel.exchange(
        ApiKeys.SASL_HANDSHAKE,
        HANDSHAKE_VERSION,
        new SaslHandshakeRequestData().setMechanism(dialer.login().mechanism()),
        response -> onHandshake((SaslHandshakeResponseData) response));
  }

  private void onHandshake(SaslHandshakeResponseData response) {
    switch (Errors.forCode(response.errorCode())) {
      case NONE -> evaluate(new byte[0], 0);
      case UNSUPPORTED_SASL_MECHANISM ->
          channel.onRejected("its sasl.enabled.mechanisms is " + response.mechanisms());
      default -> channel.onRejected("its listener does not use SASL");
    }
  }

  private void evaluate(byte[] challenge, long lifetimeMs) {
    dialer
        .background()
        .run(
            "login",
            () -> nextToken(challenge),
            Reply.of(
                token -> token.ifPresentOrElse(this::send, () -> succeed(lifetimeMs)),
                failure -> channel.onRejected(failure.toString())));
  }

  /** Empty when the exchange is complete, which for SCRAM includes verifying the server's proof. */
  private Optional<byte[]> nextToken(byte[] challenge) throws IOException {
    if (client == null) {
      client = dialer.login().newClient(host);
    }
    byte[] token = client.evaluateChallenge(challenge);
    if (token == null && !client.isComplete()) {
      throw new IOException("the mechanism has no token to send");
    }
    return Optional.ofNullable(token);
  }

  private void send(byte[] token) {
    channel.exchange(
        ApiKeys.SASL_AUTHENTICATE,
        authenticateVersion,
        new SaslAuthenticateRequestData().setAuthBytes(token),
        response -> onChallenge((SaslAuthenticateResponseData) response));
  }

  private void onChallenge(SaslAuthenticateResponseData response) {
    if (response.errorCode() != Errors.NONE.code()) {
      channel.onRejected(String.valueOf(response.errorMessage()));
    } else if (requireNonNull(client).isComplete()) {
      succeed(response.sessionLifetimeMs());
    } else {
      evaluate(response.authBytes(), response.sessionLifetimeMs());
    }
  }

  private void succeed(long lifetimeMs) {
    running = false;
    reauthAtMs =
        lifetimeMs > 0
            ? dialer.clock().monotonicMs() + (long) (lifetimeMs * REAUTH_LIFETIME_FRACTION)
            : Long.MAX_VALUE;
    channel.onAuthenticated();
  }
}

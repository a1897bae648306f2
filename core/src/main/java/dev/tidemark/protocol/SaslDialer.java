package dev.tidemark.protocol;

import dev.tidemark.env.Background;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Dialer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A dialer for a SASL listener. It opens unauthenticated connections, which {@link PeerConnection}
 * then authenticates, because only that class can fit a re-authentication between its requests.
 */
public final class SaslDialer implements Dialer {
  private static final Logger LOG = LoggerFactory.getLogger(SaslDialer.class);
  private static final long LOG_INTERVAL_MS = 10_000;

  private final Dialer transport;
  private final SaslLogin login;
  private final Background background;
  private final Clock clock;
  private long nextLogMs = Long.MIN_VALUE;

  /** {@code background} runs the mechanism; it must not wait behind disk work. */
  public SaslDialer(Dialer transport, SaslLogin login, Background background, Clock clock) {
    this.transport = transport;
    this.login = login;
    this.background = background;
    this.clock = clock;
  }

  @Override
  public void connect(String host, int port, long timeoutMs, Attempt attempt) {
    transport.connect(host, port, timeoutMs, attempt);
  }

  SaslLogin login() {
    return login;
  }

  Background background() {
    return background;
  }

  Clock clock() {
    return clock;
  }

  /**
   * Logs at most one failure per {@link #LOG_INTERVAL_MS}, since callers retry several times a
   * second.
   */
  void logFailure(String host, int port, String reason) {
    if (clock.monotonicMs() >= nextLogMs) {
      nextLogMs = clock.monotonicMs() + LOG_INTERVAL_MS;
      LOG.warn(
          "This node could not authenticate at {}:{} with {}: {}. Check username and password in its sasl.jaas.config, and that the other node knows that user.",
          host,
          port,
          login.mechanism(),
          reason);
    }
  }
}

package dev.tidemark.env;

import java.net.InetAddress;
import java.util.Optional;

/**
 * A connection that carries frames to and from a peer. Used on one shard only. Frames are sent in
 * call order, and delivery is not guaranteed.
 */
public interface Connection {
  /** Unique among this broker's connections, in Kafka's form: local, remote and a counter. */
  String id();

  InetAddress remoteAddress();

  int remotePort();

  /** The name of the listener that accepted the connection, such as PLAINTEXT. */
  String listenerName();

  /**
   * Kafka's name for the listener's protocol: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. The
   * transport completes the TLS handshake before it reports the connection, but does not handle
   * SASL. An outgoing connection reports PLAINTEXT or SSL.
   */
  String securityProtocol();

  /**
   * The principal in the client's verified certificate, mapped by {@code
   * ssl.principal.mapping.rules}. Empty without TLS, without a client certificate, or for an
   * outgoing connection.
   */
  Optional<String> tlsPrincipal();

  /**
   * Limits the size of later inbound frames. If the peer announces a larger frame, the connection
   * closes before memory is allocated for it. The transport's own limit always applies, and is the
   * only one left after a call with {@link Integer#MAX_VALUE}.
   */
  void limitFrameBytes(int maxBytes);

  /**
   * Sends one frame, which must already include its 4-byte length prefix. The connection takes
   * ownership of the parts and releases the file slices, even if it is already closed.
   */
  void send(OutboundFrame frame);

  /**
   * The time that the shard spent writing to this peer since the previous call; 0 on the first
   * call.
   */
  default long takeWriteTimeNs() {
    return 0;
  }

  /** Stops (true) or resumes (false) reading from the peer; for back-pressure. */
  void pauseReading(boolean pause);

  /** Closes immediately. Unsent frames are dropped and released. */
  void close();

  /** Closes once all queued frames have been sent. */
  void closeAfterSending();

  /** Supplies the listener for each connection that a transport accepts. */
  @FunctionalInterface
  interface Acceptor {
    /** Called on the connection's shard before anything is read from it. */
    Listener onConnected(Connection connection);
  }

  /** Receives a connection's events, on its shard. */
  interface Listener {
    /** The listener for an unwanted connection. It discards every frame. */
    Listener DISCARDING =
        new Listener() {
          @Override
          public void onFrame(Connection connection, InboundFrame frame) {
            frame.release();
          }

          @Override
          public void onDrained(Connection connection) {}

          @Override
          public void onClosed(Connection connection) {}
        };

    /**
     * One whole frame without its length prefix. The buffer belongs to the listener until it calls
     * {@code frame.release()}, exactly once, on the same shard.
     */
    void onFrame(Connection connection, InboundFrame frame);

    /** All queued frames have been written, so no outbound data remains in memory. */
    void onDrained(Connection connection);

    /** The connection has closed. Called exactly once, as the last call. */
    void onClosed(Connection connection);
  }
}

package dev.tidemark.testkit.engine;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A connection that forwards calls to another connection, and that connection's events to its own
 * listener. Subclasses intercept the frames.
 */
abstract class ForwardingConnection implements Connection, Connection.Listener {
  final Connection connection;
  private Connection.Listener listener = Connection.Listener.DISCARDING;

  ForwardingConnection(Connection connection) {
    this.connection = connection;
  }

  /** Sets the listener for this connection's events. */
  final void listener(Connection.Listener newListener) {
    listener = newListener;
  }

  /** Delivers a frame to the listener. */
  final void deliver(InboundFrame frame) {
    listener.onFrame(this, frame);
  }

  @Override
  public final void onDrained(Connection from) {
    listener.onDrained(this);
  }

  @Override
  public void onClosed(Connection from) {
    listener.onClosed(this);
  }

  @Override
  public String id() {
    return connection.id();
  }

  @Override
  public InetAddress remoteAddress() {
    return connection.remoteAddress();
  }

  @Override
  public int remotePort() {
    return connection.remotePort();
  }

  @Override
  public String listenerName() {
    return connection.listenerName();
  }

  @Override
  public String securityProtocol() {
    return connection.securityProtocol();
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return connection.tlsPrincipal();
  }

  @Override
  public void limitFrameBytes(int maxBytes) {
    connection.limitFrameBytes(maxBytes);
  }

  @Override
  public void pauseReading(boolean pause) {
    connection.pauseReading(pause);
  }

  @Override
  public void close() {
    connection.close();
  }

  @Override
  public void closeAfterSending() {
    connection.closeAfterSending();
  }
}

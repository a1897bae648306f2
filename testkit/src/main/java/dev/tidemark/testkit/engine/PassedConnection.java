package dev.tidemark.testkit.engine;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A connection that passes all on to another one, and what that one hears to its own listener, but
 * for frames, which are what it is there for.
 */
abstract class PassedConnection implements Connection, Connection.Listener {
  final Connection connection;
  private Connection.Listener listener = Connection.Listener.DEAF;

  PassedConnection(Connection connection) {
    this.connection = connection;
  }

  /** Who hears of this connection from now on. */
  final void listener(Connection.Listener newListener) {
    listener = newListener;
  }

  /** Hands a frame on to the listener. */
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

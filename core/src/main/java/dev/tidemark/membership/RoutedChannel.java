package dev.tidemark.membership;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.quorum.QuorumAddress;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * A channel to the active controller. It calls a controller in this process directly, and any other
 * over one connection, which is closed when the active controller changes. Responses arrive in
 * request order, so requests that must not wait for each other need separate channels. Owned by the
 * data shard.
 */
public final class RoutedChannel implements ControllerChannel {
  private final KnownController known;
  private final LocalController local;
  private final Dialer dialer;
  private final Shard data;
  private final String clientId;
  private final List<RoutedChannel> siblings = new ArrayList<>();
  private @Nullable PeerConnection peer;
  private @Nullable QuorumAddress peerAddress;
  private Runnable whenLost = () -> {};
  private boolean closed;

  /**
   * Creates a channel that connects on first use.
   *
   * @param localController the controller in this process, active or not
   * @param dialer the data shard's dialer
   */
  public RoutedChannel(
      KnownController known,
      ControllerCalls localController,
      Dialer dialer,
      Shard data,
      String clientId) {
    this(known, new LocalController(localController), dialer, data, clientId);
  }

  private RoutedChannel(
      KnownController known, LocalController local, Dialer dialer, Shard data, String clientId) {
    this.known = known;
    this.local = local;
    this.dialer = dialer;
    this.data = data;
    this.clientId = clientId;
    known.onChange(this::onChange);
  }

  /** Another channel with a connection of its own, which is closed with this one. */
  RoutedChannel newSibling() {
    RoutedChannel sibling = new RoutedChannel(known, local, dialer, data, clientId);
    sibling.closed = closed;
    siblings.add(sibling);
    return sibling;
  }

  /**
   * Sets the action for when the connection closes, or is dropped because the active controller has
   * changed.
   */
  void whenLost(Runnable action) {
    whenLost = action;
  }

  private void onChange() {
    ActiveController active = known.current();
    // Stay connected during an election: closing would revoke the lease when no controller can
    // renew it.
    QuorumAddress address = active.address();
    if (peer != null && (active.isLocal() || (address != null && !address.equals(peerAddress)))) {
      disconnect();
      whenLost.run();
    }
  }

  /**
   * Fails the requests in flight, which would otherwise never complete, and closes the connection.
   */
  private void disconnect() {
    PeerConnection old = peer;
    peer = null;
    peerAddress = null;
    if (old != null) {
      old.failAndClose();
    }
  }

  @Override
  public void send(
      ApiKeys api, ApiMessage request, long timeoutMs, PeerConnection.ResponseHandler callback) {
    ActiveController active = known.current();
    QuorumAddress address = active.address();
    if (closed || (!active.isLocal() && address == null)) {
      data.execute(() -> callback.onFailed(PeerConnection.Failure.UNREACHABLE));
    } else if (active.isLocal() && api != ApiKeys.ENVELOPE) {
      local.call(api, request, callback);
    } else if (address == null) {
      data.execute(() -> callback.onFailed(PeerConnection.Failure.UNREACHABLE));
    } else {
      peer(address).send(api, SentVersions.of(api), request, timeoutMs, callback);
    }
  }

  private PeerConnection peer(QuorumAddress address) {
    PeerConnection current = peer;
    if (current == null || !address.equals(peerAddress)) {
      current = new PeerConnection(dialer, data.timers(), clientId, address.host(), address.port());
      current.whenLost(() -> whenLost.run());
      peer = current;
      peerAddress = address;
    }
    return current;
  }

  /** Closes the connection. Later requests fail. */
  public void close() {
    closed = true;
    disconnect();
    List.copyOf(siblings).forEach(RoutedChannel::close);
  }
}

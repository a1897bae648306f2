package dev.tidemark.virtual;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Connection;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.OutboundFrame;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * One end of a connection. Frames are copied when they are sent, which exposes a write to a buffer
 * after that. Their file slices are read again when the receiver takes them, because sendfile
 * passes pages by reference.
 */
final class VirtualConnection implements Connection {
  private static final int LENGTH_BYTES = 4;
  private static final int FIRST_CLIENT_PORT = 32_768;

  private final VirtualNetwork network;
  private final SimShard shard;
  private final String listenerName;
  private final int number;
  private final String peerHost;
  private final String id;
  private final ArrayDeque<Supplier<VirtualFrame>> arrived = new ArrayDeque<>();
  private @Nullable VirtualConnection peer;
  private Connection.@Nullable Listener listener;
  private String securityProtocol = "PLAINTEXT";
  private Optional<String> tlsPrincipal = Optional.empty();
  private int maxFrameBytes = Integer.MAX_VALUE;
  private long lastArrivalNs;
  private long lagNs;
  private int inFlight;
  private boolean mute;
  private boolean ignoresSteps;
  private boolean paused;
  private boolean peerClosed;
  private boolean closing;
  private boolean closed;
  private boolean lostPower; // its host lost power

  VirtualConnection(
      VirtualNetwork network, SimShard shard, String listenerName, int number, String peerHost) {
    this.network = network;
    this.shard = shard;
    this.listenerName = listenerName;
    this.number = number;
    this.peerHost = peerHost;
    this.id = host() + ":" + listenerName + "-" + peerHost + "-" + number;
  }

  void pairWith(VirtualConnection other) {
    peer = other;
  }

  /**
   * Sets the protocol and principal that a TLS handshake would have produced. Nothing is encrypted.
   */
  void secure(String protocol, Optional<String> principal) {
    securityProtocol = protocol;
    tlsPrincipal = protocol.endsWith("SSL") ? principal : Optional.empty();
  }

  String host() {
    return shard.node().host();
  }

  /** Hands the connection to its owner, and delivers the frames that have already arrived. */
  void open(Function<Connection, Connection.Listener> owner) {
    try {
      listener = owner.apply(this);
    } catch (RuntimeException e) {
      listener = Connection.Listener.DISCARDING;
      throw onListenerFailure(e);
    }
    deliver();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetAddress remoteAddress() {
    try {
      byte[] address = {10, 0, (byte) (peerHost.hashCode() >> 8), (byte) peerHost.hashCode()};
      return InetAddress.getByAddress(peerHost, address);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("four bytes are a valid address", e);
    }
  }

  @Override
  public int remotePort() {
    return FIRST_CLIENT_PORT + number % FIRST_CLIENT_PORT;
  }

  @Override
  public String listenerName() {
    return listenerName;
  }

  @Override
  public String securityProtocol() {
    return securityProtocol;
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return tlsPrincipal;
  }

  @Override
  public void limitFrameBytes(int maxBytes) {
    maxFrameBytes = maxBytes;
  }

  // --- sending ---

  @Override
  public void send(OutboundFrame frame) {
    shard.node().unobserved(() -> transmit(frame));
    shard.node().onPortCall(PortCall.SEND);
  }

  private void transmit(OutboundFrame frame) {
    List<OutboundFrame.Part> parts = List.copyOf(frame.parts());
    ByteBuffer bytes = FrameBytes.take(frame);
    if (closed || closing) {
      return;
    }
    if (bytes.getInt(0) != bytes.limit() - LENGTH_BYTES) {
      throw new IllegalStateException(id() + " sends a frame with a wrong length prefix");
    }
    Scheduler scheduler = shard.node().scheduler();
    Departure departure = shard.node().departure();
    scheduler.trace().addFrame(departure.atNs(), id, bytes);
    VirtualConnection other = requireNonNull(peer);
    SentFrame sent = new SentFrame(number, host(), peerHost, other.listenerName, bytes);
    if (network.withholds(sent)) {
      close();
      return;
    }
    network.leaving(sent);
    // Links are stepped to control Fetch requests, so connections for scrubbing and comparison are
    // not held back.
    if (bytes.limit() >= LENGTH_BYTES + Short.BYTES && sent.isRequest(ApiKeys.DESCRIBE_LOG_DIRS)) {
      ignoresSteps = true;
      other.ignoresSteps = true;
    }
    inFlight++;
    int powerLosses = shard.node().powerLosses();
    if (mute) {
      return;
    }
    lastArrivalNs =
        network.carryFrame(
            this,
            Math.max(lastArrivalNs, lagNs == 0 ? 0 : scheduler.nowNs() + lagNs),
            ignoresSteps,
            () -> {
              if (other.lostPower) {
                resetByPeer();
                return;
              }
              if (--inFlight == 0) {
                shard.runNotification(this::onDrained);
              }
              other.onArrived(() -> {
                readSlicesAgain(parts, bytes, powerLosses);
                return other.frameOf(bytes.position(LENGTH_BYTES), departure);
              });
            });
  }

  /** The pages outlive the sending process, but not a power loss of its machine. */
  private void readSlicesAgain(List<OutboundFrame.Part> parts, ByteBuffer bytes, int powerLosses) {
    if (!network.hasListened(peerHost)) {
      if (!closed) {
        FrameBytes.readSlicesAgain(parts, bytes);
      }
    } else if (shard.node().powerLosses() == powerLosses) {
      shard.node().transferToPeer(() -> FrameBytes.readSlicesAgain(parts, bytes));
    }
  }

  /**
   * Delivers a reset from a peer that lost this connection in a power loss. Does nothing while the
   * peer is still off.
   */
  private void resetByPeer() {
    if (network.isOn(peerHost)) {
      network.carry(peerHost, host(), this::onPeerClosed);
    }
  }

  /**
   * Called when a host has power again. Data that was sent to it while it was off is retransmitted,
   * which resets the connection.
   */
  void onPoweredOn(String host) {
    if (peerHost.equals(host) && inFlight > 0 && requireNonNull(peer).lostPower) {
      resetByPeer();
    }
  }

  private void onDrained() {
    Connection.Listener owner = listener;
    if (inFlight == 0 && !closed && owner != null) {
      owner.onDrained(this);
    }
  }

  // --- receiving ---

  /**
   * Wraps received bytes in a frame. Its memory is overwritten on release only at a server, because
   * simulated clients keep using responses after release. A server gets a copy, because taps keep
   * the requests.
   */
  private VirtualFrame frameOf(ByteBuffer bytes, Departure departure) {
    return new VirtualFrame(
        bytes, departure, shard, network.hasListened(host()) ? network.heldFrames() : null);
  }

  private void onArrived(Supplier<VirtualFrame> frame) {
    arrived.add(frame);
    shard.arrive(this::deliver);
  }

  private void deliver() {
    Connection.Listener owner = listener;
    if (owner == null) {
      return;
    }
    while (!arrived.isEmpty() && !paused && !closed) {
      VirtualFrame frame = arrived.remove().get();
      if (frame.buffer().remaining() > maxFrameBytes) {
        arrived.clear();
        paused = true;
        close();
        return;
      }
      network.delivering(frame.departure());
      try {
        owner.onFrame(this, frame);
      } catch (RuntimeException e) {
        throw onListenerFailure(e);
      } finally {
        frame.afterDelivery(id);
      }
    }
    if (peerClosed && arrived.isEmpty() && !closed) {
      end(owner);
    }
  }

  @Override
  public void pauseReading(boolean pause) {
    paused = pause;
    if (!pause) {
      shard.after(0, "resume", this::deliver);
    }
  }

  // --- closing ---

  @Override
  public void close() {
    if (!closed && !closing) {
      closing = true;
      notifyPeer();
      shard.after(0, "closed", this::endOnce);
    }
  }

  @Override
  public void closeAfterSending() {
    close(); // the close is ordered after the frames already sent
  }

  private void endOnce() {
    Connection.Listener owner = listener;
    if (!closed && owner != null) {
      end(owner);
    }
  }

  private void end(Connection.Listener owner) {
    closed = true;
    network.closed(this);
    if (!closing) {
      notifyPeer();
    }
    try {
      owner.onClosed(this);
    } catch (RuntimeException e) {
      throw onListenerFailure(e);
    }
  }

  /**
   * Closes the connection after its listener has thrown, and returns the exception to rethrow. As
   * in the real server, a failure on an accepted connection affects only that client.
   */
  private RuntimeException onListenerFailure(RuntimeException cause) {
    if (!shard.node().handlesFailures()) {
      return cause;
    }
    arrived.clear();
    paused = true;
    close();
    return isDialed() ? cause : new ContainedException("connection " + id + " is closed", cause);
  }

  /** Closes this end because its process has died. Its listener is not notified. */
  void die(boolean notifiesPeer) {
    closed = true;
    lostPower = !notifiesPeer;
    if (notifiesPeer && !closing) {
      notifyPeer();
    }
  }

  private void notifyPeer() {
    VirtualConnection other = requireNonNull(peer);
    if (mute) {
      return;
    }
    lastArrivalNs = network.carryNotBefore(this, lastArrivalNs, other::onPeerClosed);
  }

  /** Whether this end initiated the connection. */
  boolean isDialed() {
    return listenerName.equals(VirtualNetwork.DIALED);
  }

  String peerHost() {
    return peerHost;
  }

  /** Silently drops everything that this end sends from now on. */
  void mute() {
    mute = true;
  }

  /** Adds a delay to everything that this end sends from now on. */
  void delay(long ns) {
    lagNs = ns;
  }

  /** Notifies this end that the connection has closed. */
  void onPeerClosed() {
    peerClosed = true;
    shard.after(0, "peer closed", this::deliver);
  }
}

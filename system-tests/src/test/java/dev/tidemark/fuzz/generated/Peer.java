package dev.tidemark.fuzz.generated;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.virtual.FrameBytes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiKeys;

/** A client's end of a connection to a {@link VirtualNode}. */
final class Peer implements Connection {
  private final String id;
  private final String user;
  private final boolean toController;
  private final Connection.Listener node;
  private final ArrayDeque<OutboundFrame> responses = new ArrayDeque<>();
  private int framesInUse;
  private boolean paused;
  private boolean closedByNode;
  private boolean gone;

  Peer(VirtualNode node, int number, String user, boolean toController) {
    this.id = "peer-" + number;
    this.user = user;
    this.toController = toController;
    this.node = node.acceptor(toController, number).onConnected(this);
  }

  /**
   * As in a server, records are not in the heap: a shard's batch header refers to the last ones.
   * The copy is the network's work, so callers that time {@link #write} make it beforehand.
   */
  static ByteBuffer asReceived(ByteBuffer bytes) {
    return bytes.getShort(bytes.position()) == ApiKeys.PRODUCE.id && !bytes.isDirect()
        ? ByteBuffer.allocateDirect(bytes.remaining()).put(bytes).flip()
        : bytes;
  }

  void write(ByteBuffer bytes) {
    ByteBuffer frame = asReceived(bytes);
    framesInUse++;
    node.onFrame(
        this,
        new InboundFrame() {
          private boolean released;

          @Override
          public ByteBuffer buffer() {
            return frame;
          }

          @Override
          public void release() {
            if (released) {
              throw new Finding("a frame is released twice", id);
            }
            released = true;
            framesInUse--;
          }
        });
  }

  /** The next response without its length prefix, or null. */
  ByteBuffer read() {
    OutboundFrame next = responses.poll();
    return next == null ? null : FrameBytes.take(next).position(Integer.BYTES);
  }

  void disconnect() {
    if (!gone) {
      gone = true;
      node.onClosed(this);
      responses.forEach(OutboundFrame::release);
      responses.clear();
    }
  }

  int framesInUse() {
    return framesInUse;
  }

  boolean isPaused() {
    return paused;
  }

  boolean isClosedByNode() {
    return closedByNode;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetAddress remoteAddress() {
    return InetAddress.getLoopbackAddress();
  }

  @Override
  public int remotePort() {
    return 1;
  }

  @Override
  public String listenerName() {
    return toController ? "CONTROLLER" : "PLAINTEXT";
  }

  @Override
  public String securityProtocol() {
    return "SSL";
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return Optional.of(user);
  }

  @Override
  public void limitFrameBytes(int maxBytes) {}

  @Override
  public void send(OutboundFrame frame) {
    if (gone) {
      frame.release();
    } else {
      responses.add(frame);
    }
  }

  @Override
  public void pauseReading(boolean pause) {
    paused = pause;
  }

  @Override
  public void close() {
    closedByNode = true;
  }

  @Override
  public void closeAfterSending() {
    closedByNode = true;
  }
}

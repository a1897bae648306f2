package dev.tidemark.network;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestHeader;

/** A connection that records the frames sent to it. */
public final class FakeConnection implements Connection {
  public final List<OutboundFrame> sent = new ArrayList<>();
  boolean paused;
  boolean failsNextSend;
  long writeTimeNs;
  public boolean closed;
  public int framesInUse;
  String protocol = "PLAINTEXT";
  InetAddress address = InetAddress.getLoopbackAddress();
  int maxFrameBytes = Integer.MAX_VALUE;

  /** The correlation ids of the responses, in the order sent. */
  public List<Integer> respondedIds() {
    List<Integer> ids = new ArrayList<>();
    for (OutboundFrame frame : sent) {
      ByteBuffer first = ((OutboundFrame.Bytes) frame.parts().get(0)).buffer();
      ids.add(first.getInt(4));
    }
    return ids;
  }

  public InboundFrame frame(AbstractRequest request, int correlationId) {
    RequestHeader header =
        new RequestHeader(request.apiKey(), request.version(), "test", correlationId);
    return frame(request.serializeWithHeader(header));
  }

  public InboundFrame frame(ByteBuffer bytes) {
    framesInUse++;
    return new InboundFrame() {
      private boolean released;

      @Override
      public ByteBuffer buffer() {
        return bytes;
      }

      @Override
      public void release() {
        if (released) {
          throw new IllegalStateException("released twice");
        }
        released = true;
        framesInUse--;
      }
    };
  }

  @Override
  public String id() {
    return "fake";
  }

  @Override
  public InetAddress remoteAddress() {
    return address;
  }

  @Override
  public int remotePort() {
    return 1;
  }

  @Override
  public String listenerName() {
    return "PLAINTEXT";
  }

  @Override
  public String securityProtocol() {
    return protocol;
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return Optional.empty();
  }

  @Override
  public void limitFrameBytes(int maxBytes) {
    maxFrameBytes = maxBytes;
  }

  @Override
  public void send(OutboundFrame frame) {
    if (failsNextSend) {
      failsNextSend = false;
      throw new IllegalStateException("a bug");
    }
    sent.add(frame);
  }

  @Override
  public long takeWriteTimeNs() {
    return writeTimeNs;
  }

  @Override
  public void pauseReading(boolean pause) {
    paused = pause;
  }

  @Override
  public void close() {
    closed = true;
  }

  @Override
  public void closeAfterSending() {
    closed = true;
  }
}

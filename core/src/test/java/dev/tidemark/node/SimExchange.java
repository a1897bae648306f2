package dev.tidemark.node;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.virtual.FrameBytes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** One request to a {@link SimBroker} on its own connection, and its eventual response. */
public final class SimExchange implements Connection {
  private final RequestHeader header;
  private final List<OutboundFrame> sent = new ArrayList<>();
  private final Connection.Listener broker;
  private @Nullable AbstractResponse response;

  /** Sends the request; the broker's shards have yet to run. */
  SimExchange(Connection.Acceptor acceptor, AbstractRequest request) {
    header = new RequestHeader(request.apiKey(), request.version(), "sim", 1);
    broker = acceptor.onConnected(this);
    broker.onFrame(this, new Frame(request.serializeWithHeader(header)));
  }

  public boolean hasResponse() {
    return !sent.isEmpty();
  }

  /** Returns the response, which must have arrived and can be taken only once. */
  public <R extends AbstractResponse> R response(Class<R> type) {
    if (sent.size() != 1) {
      throw new AssertionError(header + " has " + sent.size() + " answers");
    }
    ByteBuffer answer = FrameBytes.take(sent.remove(0)).position(4);
    return type.cast(AbstractResponse.parseResponse(answer, header));
  }

  /** Returns the response, which must have arrived and can be read repeatedly. */
  public AbstractResponse response() {
    if (response == null) {
      response = response(AbstractResponse.class);
    }
    return response;
  }

  /** Disconnects the client. */
  public void abandon() {
    broker.onClosed(this);
  }

  private record Frame(ByteBuffer buffer) implements InboundFrame {
    @Override
    public void release() {}
  }

  @Override
  public String id() {
    return "sim";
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
    return "PLAINTEXT";
  }

  @Override
  public String securityProtocol() {
    return "PLAINTEXT";
  }

  @Override
  public Optional<String> tlsPrincipal() {
    return Optional.empty();
  }

  @Override
  public void limitFrameBytes(int maxBytes) {}

  @Override
  public void send(OutboundFrame frame) {
    sent.add(frame);
  }

  @Override
  public void pauseReading(boolean pause) {}

  @Override
  public void close() {}

  @Override
  public void closeAfterSending() {}
}

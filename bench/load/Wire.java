import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** A blocking connection to a broker. One thread may send while another receives. */
final class Wire implements AutoCloseable {
  private final SocketChannel channel;
  private ByteBuffer in = ByteBuffer.allocateDirect(4096).limit(0);
  private int nextFrame;

  /** Connects to {@code HOST:PORT}. */
  Wire(String address) throws IOException {
    int colon = address.lastIndexOf(':');
    int port = Integer.parseInt(address.substring(colon + 1));
    channel = SocketChannel.open(new InetSocketAddress(address.substring(0, colon), port));
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
  }

  private static RequestHeader header(ApiMessage request, int version) {
    return new RequestHeader(
        new RequestHeaderData()
            .setRequestApiKey(request.apiKey())
            .setRequestApiVersion((short) version)
            .setClientId("load"),
        ApiKeys.forId(request.apiKey()).requestHeaderVersion((short) version));
  }

  /** A request with its size prefix, which can be sent any number of times. */
  static ByteBuffer frame(ApiMessage request, int version) {
    RequestHeader header = header(request, version);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    return ByteBuffer.allocateDirect(4 + body.remaining())
        .putInt(body.remaining())
        .put(body)
        .flip();
  }

  void send(ByteBuffer frame) throws IOException {
    frame.rewind();
    while (frame.hasRemaining()) {
      channel.write(frame);
    }
  }

  /** Returns a buffer positioned at the next response, valid until the next call. */
  ByteBuffer receive() throws IOException {
    in.position(nextFrame);
    fill(4);
    int size = in.getInt();
    fill(size);
    nextFrame = in.position() + size;
    return in;
  }

  private void fill(int bytes) throws IOException {
    if (in.remaining() >= bytes) {
      return;
    }
    in = in.capacity() < bytes ? ByteBuffer.allocateDirect(2 * bytes).put(in) : in.compact();
    while (in.position() < bytes) {
      if (channel.read(in) < 0) {
        throw new EOFException("the broker closed the connection");
      }
    }
    in.flip();
  }

  <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> responseType)
      throws IOException {
    send(frame(request, version));
    ByteBuffer response = receive();
    response = response.slice(response.position(), nextFrame - response.position());
    return responseType.cast(
        AbstractResponse.parseResponse(response, header(request, version)).data());
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}

package dev.tidemark.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.WritableByteChannel;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** A blocking connection to a broker. One thread may send while another receives. */
public final class Wire implements AutoCloseable {
  private final ReadableByteChannel input;
  private final WritableByteChannel output;
  private ByteBuffer received = ByteBuffer.allocateDirect(4096).limit(0);
  private int nextFrame;

  Wire(Endpoint broker) throws IOException {
    InetAddress host = InetAddress.getByName(broker.host());
    SSLContext tls = broker.tls();
    if (tls == null) {
      SocketChannel channel = SocketChannel.open(new InetSocketAddress(host, broker.port()));
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      input = channel;
      output = channel;
    } else {
      Socket socket = tls.getSocketFactory().createSocket(host, broker.port());
      socket.setTcpNoDelay(true);
      input = Channels.newChannel(socket.getInputStream());
      output = Channels.newChannel(socket.getOutputStream());
    }
  }

  /** Sends one request on a new connection. */
  public static <T> T call(Endpoint broker, ApiMessage request, int version, Class<T> responseType)
      throws Exception {
    Callable<T> call =
        () -> {
          try (Wire wire = new Wire(broker)) {
            return responseType.cast(wire.exchange(request, version));
          }
        };
    return Tasks.all(0, List.of(call)).get(0);
  }

  /** Serializes a request with its size prefix. The result can be sent any number of times. */
  static ByteBuffer frame(ApiMessage request, int version) {
    RequestHeader header = header(request, version);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    int size = body.remaining();
    return ByteBuffer.allocateDirect(Integer.BYTES + size).putInt(size).put(body).flip();
  }

  private static RequestHeader header(ApiMessage request, int version) {
    return new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "bench", 0);
  }

  ApiMessage exchange(ApiMessage request, int version) throws IOException {
    send(frame(request, version));
    return responseTo(request, version).data();
  }

  AbstractResponse responseTo(ApiMessage request, int version) throws IOException {
    int start = receive().position();
    ByteBuffer response = received.slice(start, nextFrame - start);
    return AbstractResponse.parseResponse(response, header(request, version));
  }

  void send(ByteBuffer frame) throws IOException {
    frame.rewind();
    while (frame.hasRemaining()) {
      output.write(frame);
    }
  }

  /** Returns a buffer positioned at the next response, valid until the next call. */
  ByteBuffer receive() throws IOException {
    received.position(nextFrame);
    fill(Integer.BYTES);
    int size = received.getInt();
    fill(size);
    nextFrame = received.position() + size;
    return received;
  }

  private void fill(int bytes) throws IOException {
    if (received.remaining() >= bytes) {
      return;
    }
    received =
        received.capacity() < bytes
            ? ByteBuffer.allocateDirect(2 * bytes).put(received)
            : received.compact();
    while (received.position() < bytes) {
      if (input.read(received) < 0) {
        throw new EOFException("The broker closed the connection");
      }
    }
    received.flip();
  }

  @Override
  public void close() throws IOException {
    output.close();
  }
}

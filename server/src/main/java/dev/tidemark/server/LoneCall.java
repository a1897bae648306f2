package dev.tidemark.server;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** One request to a broker over a connection of its own, for what Kafka's client has no call. */
public final class LoneCall {
  private static final int CONNECT_TIMEOUT_MS = 3_000;
  private static final int ANSWER_TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 64 << 20;

  private LoneCall() {}

  /**
   * Sends a request and waits for its answer.
   *
   * @param frame the whole request, its length first
   * @return the answer behind its length
   * @throws java.io.EOFException when the broker closed the connection instead
   * @throws java.net.SocketTimeoutException when it did not answer in time
   */
  public static ByteBuffer send(String host, int port, ByteBuffer frame) throws IOException {
    return send(host, port, frame, ANSWER_TIMEOUT_MS);
  }

  private static ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs)
      throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), Math.min(timeoutMs, CONNECT_TIMEOUT_MS));
      socket.setSoTimeout(timeoutMs);
      socket.getOutputStream().write(frame.array(), frame.arrayOffset(), frame.remaining());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int bytes = in.readInt();
      if (bytes < 0 || bytes > MAX_ANSWER_BYTES) {
        throw new IOException("it answers with " + bytes + " bytes");
      }
      byte[] told = new byte[bytes];
      in.readFully(told);
      return ByteBuffer.wrap(told);
    }
  }

  /** Sends a request in this version and parses its response. */
  public static ApiMessage call(String host, int port, ApiMessage request, int version)
      throws IOException {
    return call(host, port, request, version, ANSWER_TIMEOUT_MS);
  }

  /** The same with a timeout for connecting and for each read. */
  public static ApiMessage call(
      String host, int port, ApiMessage request, int version, int timeoutMs) throws IOException {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    RequestHeader header = new RequestHeader(api, (short) version, "tidemark-cli", 0);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    ByteBuffer frame =
        ByteBuffer.allocate(Integer.BYTES + body.remaining()).putInt(body.remaining()).put(body);
    ByteBuffer response = send(host, port, frame.flip(), timeoutMs);
    try {
      ResponseHeader unused =
          ResponseHeader.parse(response, api.responseHeaderVersion((short) version));
      return AbstractResponse.parseResponse(api, new ByteBufferAccessor(response), (short) version)
          .data();
    } catch (RuntimeException e) {
      throw new IOException("its response is no " + api.name + " response", e);
    }
  }
}

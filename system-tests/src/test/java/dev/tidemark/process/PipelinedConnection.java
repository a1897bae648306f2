package dev.tidemark.process;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** A client that is light enough to run thousands of: a socket that pipelines requests. */
@SuppressWarnings("TypeParameterUnusedInFormals") // the request decides the response's type
final class PipelinedConnection implements AutoCloseable {
  private static final int TIMEOUT_MS = 120_000;

  private final Socket socket;
  private final DataInputStream in;

  PipelinedConnection(String address) throws IOException {
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 2048));
  }

  void send(List<? extends ApiMessage> requests, int version) throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(frames);
    for (ApiMessage request : requests) {
      var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "light", 0);
      ByteBuffer body =
          RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
      out.writeInt(body.remaining());
      out.write(body.array(), body.arrayOffset(), body.remaining());
    }
    frames.writeTo(socket.getOutputStream());
  }

  @SuppressWarnings("unchecked")
  <T extends ApiMessage> T receive(ApiMessage request, int version) throws IOException {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    ByteBuffer response = ByteBuffer.wrap(frame);
    ResponseHeader _ = ResponseHeader.parse(response, api.responseHeaderVersion((short) version));
    return (T)
        AbstractResponse.parseResponse(api, new ByteBufferAccessor(response), (short) version)
            .data();
  }

  <T extends ApiMessage> T call(ApiMessage request, int version) throws IOException {
    send(List.of(request), version);
    return receive(request, version);
  }

  /** The requests must fit into the socket's buffers, since it reads only after the last one. */
  <T extends ApiMessage> List<T> callAll(List<? extends ApiMessage> requests, int version)
      throws IOException {
    send(requests, version);
    List<T> responses = new ArrayList<>();
    for (ApiMessage request : requests) {
      responses.add(receive(request, version));
    }
    return responses;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}

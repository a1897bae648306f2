package dev.tidemark.testkit.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.RequestEncoder;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.ResponseHeader;

/**
 * Converts between frames and messages, for requests and responses that the testkit inspects or
 * changes.
 */
final class Frames {
  private static final int LENGTH_BYTES = 4;
  private static final int CLIENT_ID_POSITION = 12;

  private Frames() {}

  /** Copies the bytes after the length prefix. The frame must not contain file slices. */
  static ByteBuffer body(OutboundFrame frame) {
    ByteBuffer bytes = ByteBuffer.allocate(frame.length());
    for (OutboundFrame.Part part : frame.parts()) {
      bytes.put(((OutboundFrame.Bytes) part).buffer().duplicate());
    }
    return bytes.flip().position(LENGTH_BYTES).slice();
  }

  /** Whether a request belongs to this API. */
  static boolean isApi(OutboundFrame request, ApiKeys api) {
    ByteBuffer bytes = ((OutboundFrame.Bytes) request.parts().get(0)).buffer();
    return bytes.getShort(bytes.position() + LENGTH_BYTES) == api.id;
  }

  /** The client id in a request's header; empty without one. */
  static String clientId(OutboundFrame request) {
    ByteBuffer bytes = ((OutboundFrame.Bytes) request.parts().get(0)).buffer();
    int at = bytes.position() + CLIENT_ID_POSITION;
    return UTF_8.decode(bytes.slice(at + Short.BYTES, Math.max(0, bytes.getShort(at)))).toString();
  }

  /** Encodes a parsed, possibly modified request. */
  static OutboundFrame of(ReceivedRequest request) {
    var header = request.header();
    return RequestEncoder.encode(
        header.apiKey(),
        header.apiVersion(),
        header.correlationId(),
        header.clientId(),
        request.body().data());
  }

  /** Encodes a response as a received frame. */
  static InboundFrame inbound(ApiKeys api, short version, int correlationId, ApiMessage body) {
    return new HeapFrame(body(ResponseEncoder.encode(api, version, correlationId, body)));
  }

  /** Parses a response, starting at its header. */
  static ApiMessage response(ApiKeys api, short version, ByteBuffer bytes) {
    ResponseHeader _ = ResponseHeader.parse(bytes, api.responseHeaderVersion(version));
    ApiMessage message = api.messageType.newResponse();
    message.read(new ByteBufferAccessor(bytes), version);
    return message;
  }

  /** A frame on the heap, which needs no release. */
  private record HeapFrame(ByteBuffer buffer) implements InboundFrame {
    @Override
    public void release() {}
  }
}

package dev.tidemark.virtual;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * A frame at the moment it is sent.
 *
 * @param connection the connection's number, which is the same in both directions
 * @param listenerName the listener name of the receiving end
 * @param bytes the frame with its length prefix; must not be modified
 */
public record SentFrame(
    int connection, String from, String to, String listenerName, ByteBuffer bytes) {
  private static final int LENGTH_BYTES = 4;

  /** In a request, after the API key and version. */
  private static final int CORRELATION_ID_AT = LENGTH_BYTES + 2 * Short.BYTES;

  /** Whether this is a request of that API. */
  public boolean isRequest(ApiKeys api) {
    return !listenerName.equals(VirtualNetwork.DIALED) && bytes.getShort(LENGTH_BYTES) == api.id;
  }

  /** The API of a request, or null if this frame is a response. */
  public @Nullable ApiKeys requestedApi() {
    return listenerName.equals(VirtualNetwork.DIALED)
        ? null
        : ApiKeys.forId(bytes.getShort(LENGTH_BYTES));
  }

  /**
   * Whether this frame is the response to {@code request}, which must be from the same connection.
   */
  public boolean isResponseTo(RequestHeader request) {
    return listenerName.equals(VirtualNetwork.DIALED)
        && bytes.getInt(LENGTH_BYTES) == request.correlationId();
  }

  /** Whether this is the response to that request of its connection. */
  public boolean isResponseTo(SentFrame request) {
    return listenerName.equals(VirtualNetwork.DIALED)
        && bytes.getInt(LENGTH_BYTES) == request.bytes.getInt(CORRELATION_ID_AT);
  }

  /** The header and the body, without the length. */
  public ByteBuffer payload() {
    return bytes.duplicate().position(LENGTH_BYTES);
  }

  /** Parses this frame as the response to a request. */
  public ApiMessage parseResponse(RequestHeader request) {
    return AbstractResponse.parseResponse(payload(), request).data();
  }
}

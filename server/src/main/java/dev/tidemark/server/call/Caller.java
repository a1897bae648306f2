package dev.tidemark.server.call;

import dev.tidemark.protocol.field.PrivateName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;

/** Sends single requests for which Kafka's clients have no method. Calls block; thread-safe. */
public interface Caller extends AutoCloseable {
  int DEFAULT_TIMEOUT_MS = 10_000;

  Caller PLAINTEXT = PlaintextCaller::send;

  /** Returns a caller that connects like a Kafka client with these configs. */
  static Caller of(Map<String, String> clientConfigs) {
    return isPlaintext(clientConfigs) ? PLAINTEXT : new SecuredCaller(clientConfigs);
  }

  static boolean isPlaintext(Map<String, String> clientConfigs) {
    return clientConfigs
        .getOrDefault("security.protocol", "PLAINTEXT")
        .equalsIgnoreCase("PLAINTEXT");
  }

  /** Like {@link #of}, but keeps plaintext connections open too, for a long series of requests. */
  static Caller keepingConnections(Map<String, String> clientConfigs) {
    return new SecuredCaller(clientConfigs);
  }

  /**
   * Sends a request and waits for its response.
   *
   * @param frame the request, with its size prefix
   * @return the response, without its size prefix
   * @throws java.io.EOFException if the broker closed the connection
   * @throws java.net.SocketTimeoutException if the broker did not respond in time
   * @throws javax.security.sasl.AuthenticationException if TLS or SASL authentication failed
   */
  ByteBuffer send(String host, int port, ByteBuffer frame, int timeoutMs) throws IOException;

  default ByteBuffer send(String host, int port, ByteBuffer frame) throws IOException {
    return send(host, port, frame, DEFAULT_TIMEOUT_MS);
  }

  /** Sends a request with the given API version and parses its response. */
  default ApiMessage call(String host, int port, ApiMessage request, int version)
      throws IOException {
    return call(host, port, request, version, DEFAULT_TIMEOUT_MS);
  }

  /**
   * Sends a request and parses its response, with a timeout for connecting and for the response.
   */
  default ApiMessage call(String host, int port, ApiMessage request, int version, int timeoutMs)
      throws IOException {
    return call(host, port, PrivateName.COMMAND_CLIENT.text(), request, version, timeoutMs);
  }

  default ApiMessage call(
      String host, int port, String clientId, ApiMessage request, int version, int timeoutMs)
      throws IOException {
    ApiKeys api = ApiKeys.forId(request.apiKey());
    RequestHeader header = new RequestHeader(api, (short) version, clientId, 0);
    ByteBuffer body =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    ByteBuffer frame =
        ByteBuffer.allocate(Integer.BYTES + body.remaining()).putInt(body.remaining()).put(body);
    ByteBuffer response = send(host, port, frame.flip(), timeoutMs);
    try {
      ResponseHeader _ = ResponseHeader.parse(response, api.responseHeaderVersion((short) version));
      return AbstractResponse.parseResponse(api, new ByteBufferAccessor(response), (short) version)
          .data();
    } catch (RuntimeException e) {
      throw new IOException("its response is not a valid " + api.name + " response", e);
    }
  }

  /** Closes any cached connections. */
  @Override
  default void close() {}
}

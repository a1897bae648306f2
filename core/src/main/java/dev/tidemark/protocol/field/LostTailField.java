package dev.tidemark.protocol.field;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.RequestEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ResponseHeader;
import org.jspecify.annotations.Nullable;

/**
 * The tagged field that carries lost-tail commands and their results. Reads use DescribeLogDirs and
 * changes use AlterReplicaLogDirs. Kafka's brokers and clients skip the field, and the enclosing
 * request names no log directory, so a broker that skips it changes nothing.
 *
 * <p>A command is text: words separated by spaces. A result is a status byte (0 for success, 1 for
 * failure) followed by the requested content or an error message.
 */
public final class LostTailField {

  private LostTailField() {}

  /** The API that carries a command. */
  public enum Call {
    READ(ApiKeys.DESCRIBE_LOG_DIRS, 4),
    CHANGE(ApiKeys.ALTER_REPLICA_LOG_DIRS, 2);

    private final ApiKeys api;
    private final short version;

    Call(ApiKeys api, int version) {
      this.api = api;
      this.version = (short) version;
    }

    /** Encodes a command as a request frame, including the length prefix. */
    public ByteBuffer frame(String command, String clientId, int correlationId) {
      ApiMessage body =
          this == READ ? new DescribeLogDirsRequestData() : new AlterReplicaLogDirsRequestData();
      putCommand(body, command);
      OutboundFrame frame = RequestEncoder.encode(api, version, correlationId, clientId, body);
      return ((OutboundFrame.Bytes) frame.parts().get(0)).buffer();
    }

    /** Parses a response frame without its length prefix. Returns null if it lacks the field. */
    public @Nullable Result parseResult(ByteBuffer frame) {
      ResponseHeader _ = ResponseHeader.parse(frame, api.responseHeaderVersion(version));
      return resultIn(
          AbstractResponse.parseResponse(api, new ByteBufferAccessor(frame), version).data());
    }
  }

  /**
   * The result of a command.
   *
   * @param content the requested content, or an error message in UTF-8
   */
  public record Result(boolean succeeded, ByteBuffer content) {
    public String text() {
      return StandardCharsets.UTF_8.decode(content.duplicate()).toString();
    }
  }

  public static void putCommand(ApiMessage request, String command) {
    PrivateField.LOST_TAIL.put(request, command.getBytes(StandardCharsets.UTF_8));
  }

  /** Returns null if the response lacks the field. */
  public static @Nullable Result resultIn(ApiMessage response) {
    byte[] bytes = PrivateField.LOST_TAIL.bytesIn(response);
    return bytes == null || bytes.length == 0
        ? null
        : new Result(bytes[0] == 0, ByteBuffer.wrap(bytes, 1, bytes.length - 1).slice());
  }

  /** Returns null if the request lacks the field. */
  public static @Nullable String commandIn(ApiMessage request) {
    byte[] bytes = PrivateField.LOST_TAIL.bytesIn(request);
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  public static void putResult(ApiMessage response, boolean succeeded, byte[] content) {
    PrivateField.LOST_TAIL.put(
        response,
        ByteBuffer.allocate(1 + content.length)
            .put((byte) (succeeded ? 0 : 1))
            .put(content)
            .array());
  }
}

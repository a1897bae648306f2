package dev.tidemark.repair.scrub;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.protocol.field.PrivateField;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link CheckQuery} and its {@link RangeCheck} in a tagged field of DescribeLogDirs,
 * which older brokers skip.
 *
 * <p>The request's field is int32 partition, int64 start and end offset, int8 flags, and the topic
 * in UTF-8. The response's field is JSON, so that later releases can add to it.
 */
public final class CheckField {
  /** The DescribeLogDirs version to send. */
  public static final short VERSION = 4;

  private static final int FIXED_BYTES = Integer.BYTES + 2 * Long.BYTES + 1;
  private static final int FLAGS_AT = FIXED_BYTES - 1;
  private static final int WITH_BATCHES = 1;

  /** Never sent, since release 0.1.0 takes any flag for {@link #WITH_BATCHES}. */
  private static final int COMMITTED_ONLY = 2;

  private CheckField() {}

  /** Loaded on first use, and never on the data shard. */
  private static final class Json {
    static final ObjectMapper MAPPER =
        new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  /** Returns the request for one step. */
  public static DescribeLogDirsRequestData request(CheckQuery query) {
    byte[] topic = query.topic().getBytes(UTF_8);
    ByteBuffer field =
        ByteBuffer.allocate(FIXED_BYTES + topic.length)
            .putInt(query.partition())
            .putLong(query.startOffset())
            .putLong(query.endOffset())
            .put((byte) (query.withBatches() ? WITH_BATCHES : 0))
            .put(topic);
    DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
    PrivateField.RANGE_CHECK.put(request, field.array());
    return request;
  }

  /** Returns null for a request without the field. */
  public static @Nullable CheckQuery queryIn(DescribeLogDirsRequestData request) {
    ByteBuffer field = PrivateField.RANGE_CHECK.bufferIn(request, FIXED_BYTES);
    if (field == null) {
      return null;
    }
    int partition = field.getInt();
    long startOffset = field.getLong();
    long endOffset = field.getLong();
    byte flags = field.get();
    return new CheckQuery(
        UTF_8.decode(field).toString(),
        partition,
        startOffset,
        endOffset,
        (flags & WITH_BATCHES) != 0,
        (flags & COMMITTED_ONLY) != 0);
  }

  /** Makes a received request's scan, if it has one, stop at the high watermark. */
  public static void limitToCommitted(DescribeLogDirsRequestData request) {
    ByteBuffer field = PrivateField.RANGE_CHECK.bufferIn(request, FIXED_BYTES);
    if (field != null) {
      field.put(FLAGS_AT, (byte) (field.get(FLAGS_AT) | COMMITTED_ONLY));
    }
  }

  static ApiMessage response(RangeCheck check) throws IOException {
    ApiMessage response = new DescribeLogDirsResponseData();
    PrivateField.RANGE_CHECK.put(response, Json.MAPPER.writeValueAsBytes(check));
    return response;
  }

  static ApiMessage notAvailable() {
    return new DescribeLogDirsResponseData().setErrorCode(Errors.REPLICA_NOT_AVAILABLE.code());
  }

  /** Whether the broker has ignored the request's field, as the first release does. */
  static boolean isSkippedIn(ApiMessage response) {
    return PrivateField.RANGE_CHECK.bytesIn(response) == null
        && ((DescribeLogDirsResponseData) response).errorCode() == Errors.NONE.code();
  }

  /** Parses the result from a response. Throws with the reason if there is none. */
  public static RangeCheck checkIn(ApiMessage response) throws IOException {
    byte[] json = PrivateField.RANGE_CHECK.bytesIn(response);
    if (json == null) {
      throw new IOException(
          switch (Errors.forCode(((DescribeLogDirsResponseData) response).errorCode())) {
            case NONE -> "the broker is too old to report checksums";
            case CLUSTER_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED ->
                "not authorized: this needs DESCRIBE permission on the cluster and READ on the topic";
            default -> "the replica is offline, or was moved or deleted";
          });
    }
    return Json.MAPPER.readValue(json, RangeCheck.class);
  }
}

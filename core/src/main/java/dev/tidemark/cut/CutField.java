package dev.tidemark.cut;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Carries the steps of a cut in a tagged field of DescribeLogDirs, which older brokers skip.
 *
 * <p>Both directions have an int8 step or status, an int64 cut id or duration, and then partitions
 * up to the end. Each has a uint8 length of its topic's name, which is 0 for the previous topic,
 * and else is followed by that name and the topic id. Then come the int32 partition, the int32
 * leader epoch, and the int64 start and end offsets.
 */
public final class CutField {
  /** The DescribeLogDirs version to send. */
  public static final short VERSION = 4;

  private static final int HEAD_BYTES = 1 + Long.BYTES;
  private static final int RANGE_BYTES = 1 + 2 * Integer.BYTES + 2 * Long.BYTES;

  private CutField() {}

  public static DescribeLogDirsRequestData request(CutRequest step) {
    DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
    PrivateField.CUT.put(request, encode(step.step(), step.cutId(), step.partitions()));
    return request;
  }

  static ApiMessage response(CutResult result) {
    ApiMessage response = new DescribeLogDirsResponseData();
    PrivateField.CUT.put(
        response, encode(result.status(), result.durationMs(), result.partitions()));
    return response;
  }

  /** Null for a request without the field, or with a step of a later release. */
  public static CutRequest.@Nullable Step stepIn(DescribeLogDirsRequestData request) {
    ByteBuffer field = PrivateField.CUT.bufferIn(request, HEAD_BYTES);
    return field == null ? null : constant(CutRequest.Step.values(), field.get());
  }

  /** Null if the request has no step, or a malformed one. */
  static @Nullable CutRequest requestIn(DescribeLogDirsRequestData request) {
    CutRequest.Step step = stepIn(request);
    ByteBuffer field = PrivateField.CUT.bufferIn(request, HEAD_BYTES);
    if (step == null || field == null) {
      return null;
    }
    long cutId = field.position(1).getLong();
    return Failures.tryGet(() -> new CutRequest(step, cutId, decode(field)), e -> null);
  }

  public static CutResult resultIn(ApiMessage response) {
    ByteBuffer field = PrivateField.CUT.bufferIn(response, HEAD_BYTES);
    if (field == null) {
      return CutResult.of(
          switch (Errors.forCode(((DescribeLogDirsResponseData) response).errorCode())) {
            case NONE -> CutResult.Status.UNSUPPORTED;
            case CLUSTER_AUTHORIZATION_FAILED -> CutResult.Status.DENIED;
            default -> CutResult.Status.FAILED;
          });
    }
    CutResult.Status status = constant(CutResult.Status.values(), field.get());
    int durationMs = (int) field.getLong();
    CutResult failed = CutResult.of(CutResult.Status.FAILED);
    return status == null
        ? failed
        : Failures.tryGet(() -> new CutResult(status, durationMs, decode(field)), e -> failed);
  }

  private static <T> @Nullable T constant(T[] values, byte ordinal) {
    return ordinal >= 0 && ordinal < values.length ? values[ordinal] : null;
  }

  @SuppressWarnings("EnumOrdinal") // the constants say that their order is fixed
  private static byte[] encode(Enum<?> kind, long number, List<CutRange> ranges) {
    int bytes = HEAD_BYTES + ranges.size() * RANGE_BYTES;
    for (int i = 0; i < ranges.size(); i++) {
      bytes += startsTopic(ranges, i) ? ranges.get(i).id().topic().length() + 2 * Long.BYTES : 0;
    }
    ByteBuffer field = ByteBuffer.allocate(bytes).put((byte) kind.ordinal()).putLong(number);
    for (int i = 0; i < ranges.size(); i++) {
      CutRange range = ranges.get(i);
      LogId id = range.id();
      if (startsTopic(ranges, i)) {
        field.put((byte) id.topic().length()).put(id.topic().getBytes(StandardCharsets.ISO_8859_1));
        field.putLong(id.topicId().getMostSignificantBits());
        field.putLong(id.topicId().getLeastSignificantBits());
      } else {
        field.put((byte) 0);
      }
      field.putInt(id.partition()).putInt(range.leaderEpoch());
      field.putLong(range.startOffset()).putLong(range.endOffset());
    }
    return field.array();
  }

  private static boolean startsTopic(List<CutRange> ranges, int index) {
    return index == 0
        || !ranges.get(index).id().topicId().equals(ranges.get(index - 1).id().topicId());
  }

  private static List<CutRange> decode(ByteBuffer field) {
    List<CutRange> ranges = new ArrayList<>();
    String topic = null;
    Uuid topicId = Uuid.ZERO_UUID;
    while (field.hasRemaining()) {
      int length = Byte.toUnsignedInt(field.get());
      if (length > 0) {
        byte[] name = new byte[length];
        field.get(name);
        topic = new String(name, StandardCharsets.ISO_8859_1);
        topicId = new Uuid(field.getLong(), field.getLong());
      }
      LogId id = new LogId(requireNonNull(topic), field.getInt(), topicId);
      ranges.add(new CutRange(id, field.getInt(), field.getLong(), field.getLong()));
    }
    return ranges;
  }
}

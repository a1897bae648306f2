package dev.tidemark.repair.compare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.log.DigestQuery;
import dev.tidemark.log.RangeDigest;
import dev.tidemark.log.RangeDigest.Status;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.manifest.ReplicaManifest.Copied;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.replica.MatchedRange;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Carries {@link PeerCall}s and their replies in a tagged field of DescribeLogDirs, which earlier
 * releases skip. Numbers are big-endian, in the order of the records' components. The {@code
 * copied} of all replies follow the last one, where release 0.2.0 ignores them.
 */
public final class CompareField {
  /** The client id suffix of the connections that carry these requests. */
  public static final String CLIENT_ID_SUFFIX = PrivateName.COMPARISON_CLIENT.text();

  static final short VERSION = 4;
  static final int MAX_CALLS = 512;

  private static final int MAX_CALL_BYTES = 80;
  private static final int FIXED_REPLY_BYTES = 54;
  private static final byte DIGEST = 0;
  private static final byte CONFIRM = 1;
  private static final byte DIFFERS = 2;
  private static final byte DISCARD = 3;
  private static final byte CONFIRM_COPY = 4;

  /** The calls of one request, and the leader that sent it. */
  record Calls(int leaderId, List<PeerCall> calls) {}

  private CompareField() {}

  static DescribeLogDirsRequestData request(Calls calls) {
    int bytes =
        calls.calls().stream().mapToInt(one -> MAX_CALL_BYTES + one.id().topic().length()).sum();
    ByteBuffer field = ByteBuffer.allocate(Integer.BYTES + bytes).putInt(calls.leaderId());
    for (PeerCall call : calls.calls()) {
      byte[] topic = call.id().topic().getBytes(UTF_8);
      Uuid topicId = call.id().topicId();
      field.put((byte) topic.length).put(topic).putInt(call.id().partition());
      field.putLong(topicId.getMostSignificantBits()).putLong(topicId.getLeastSignificantBits());
      write(call.operation(), field.putInt(call.leaderEpoch()));
    }
    return with(new DescribeLogDirsRequestData(), field);
  }

  private static void write(PeerCall.Operation operation, ByteBuffer to) {
    switch (operation) {
      case PeerCall.Digest digest -> {
        DigestQuery query = digest.query();
        to.put(DIGEST).put(code(query.kind()));
        to.putLong(query.startOffset()).putLong(query.endOffset()).putLong(query.horizon());
        to.putInt(query.parts()).putLong(query.compactedBelow());
      }
      case PeerCall.Confirm confirm -> {
        MatchedRange range = confirm.range();
        to.put(CONFIRM).putLong(range.startOffset()).putLong(range.comparedStartOffset());
        to.putLong(range.endOffset()).putLong(range.stableOffset());
      }
      case PeerCall.Differs differs ->
          to.put(DIFFERS).putLong(differs.offset()).put((byte) (differs.withdraws() ? 1 : 0));
      case PeerCall.Discard discard ->
          to.put(DISCARD).putLong(discard.offset()).putInt(discard.generation());
      case PeerCall.ConfirmCopy copy -> to.put(CONFIRM_COPY).putLong(copy.endOffset());
    }
  }

  /** Returns null if the field is malformed or has too many calls. */
  static @Nullable Calls callsIn(DescribeLogDirsRequestData request) {
    ByteBuffer field = requireNonNull(PrivateField.COMPARISON.bufferIn(request, 0));
    try {
      Calls calls = new Calls(field.getInt(), new ArrayList<>());
      while (field.hasRemaining() && calls.calls().size() < MAX_CALLS) {
        byte[] topic = new byte[Byte.toUnsignedInt(field.get())];
        field.get(topic);
        LogId id =
            new LogId(
                new String(topic, UTF_8),
                field.getInt(),
                new Uuid(field.getLong(), field.getLong()));
        calls.calls().add(new PeerCall(id, field.getInt(), operation(field)));
      }
      return field.hasRemaining() ? null : calls;
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return null;
    }
  }

  private static PeerCall.Operation operation(ByteBuffer from) {
    return switch (from.get()) {
      case DIGEST ->
          new PeerCall.Digest(
              new DigestQuery(
                  constant(DigestQuery.Kind.values(), from),
                  from.getLong(),
                  from.getLong(),
                  from.getLong(),
                  from.getInt(),
                  from.getLong()));
      case CONFIRM ->
          new PeerCall.Confirm(
              new MatchedRange(offset(from), offset(from), offset(from), offset(from)));
      case DIFFERS -> new PeerCall.Differs(offset(from), from.get() != 0);
      case DISCARD -> new PeerCall.Discard(offset(from), from.getInt());
      case CONFIRM_COPY -> new PeerCall.ConfirmCopy(offset(from));
      default -> throw new IllegalArgumentException("unknown operation");
    };
  }

  private static long offset(ByteBuffer from) {
    long offset = from.getLong();
    if (offset < 0) {
      throw new IllegalArgumentException("negative offset");
    }
    return offset;
  }

  @SuppressWarnings("EnumOrdinal") // both enums declare their order to be part of the format
  private static byte code(Enum<?> constant) {
    return (byte) constant.ordinal();
  }

  private static <T> T constant(T[] all, ByteBuffer from) {
    int code = Byte.toUnsignedInt(from.get());
    if (code >= all.length) {
      throw new IllegalArgumentException("unknown code " + code);
    }
    return all[code];
  }

  static ApiMessage response(List<PeerCall.Result> replies) {
    int bytes =
        replies.stream()
            .mapToInt(one -> FIXED_REPLY_BYTES + one.digest().sums().size() * Long.BYTES)
            .sum();
    ByteBuffer field = ByteBuffer.allocate(bytes);
    for (PeerCall.Result reply : replies) {
      RangeDigest digest = reply.digest();
      field.put(code(digest.status())).put((byte) digest.sums().size());
      digest.sums().forEach(field::putLong);
      field.putLong(digest.logStartOffset()).putLong(digest.firstOffset());
      field.put((byte) (digest.isCompacted() ? 1 : 0)).put((byte) (digest.isRewritten() ? 1 : 0));
      field.put((byte) (digest.isInconsistent() ? 1 : 0));
      field.putLong(digest.bytesRead()).putLong(reply.verifiedOffset()).putInt(reply.generation());
      field.put((byte) (reply.differs() ? 1 : 0));
    }
    replies.forEach(
        reply -> field.putLong(reply.copied().endOffset()).putInt(reply.copied().sourceId()));
    return with(new DescribeLogDirsResponseData(), field);
  }

  /**
   * Returns one reply for each of {@code count} calls, even if the field is missing or malformed.
   */
  static List<PeerCall.Result> repliesIn(DescribeLogDirsResponseData response, int count) {
    ByteBuffer field = PrivateField.COMPARISON.bufferIn(response, 0);
    if (field == null) {
      boolean isSkipped = response.errorCode() == Errors.NONE.code();
      return Collections.nCopies(
          count, PeerCall.Result.none(isSkipped ? Status.UNSUPPORTED : Status.UNAVAILABLE));
    }
    try {
      List<PeerCall.Result> replies = Stream.generate(() -> reply(field)).limit(count).toList();
      return field.hasRemaining()
          ? replies.stream()
              .map(one -> one.withCopied(new Copied(field.getLong(), field.getInt())))
              .toList()
          : replies;
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return Collections.nCopies(count, PeerCall.Result.none(Status.UNAVAILABLE));
    }
  }

  private static PeerCall.Result reply(ByteBuffer from) {
    Status status = constant(Status.values(), from);
    List<Long> sums = Stream.generate(from::getLong).limit(Byte.toUnsignedInt(from.get())).toList();
    RangeDigest digest =
        new RangeDigest(
            status,
            sums,
            from.getLong(),
            from.getLong(),
            from.get() != 0,
            from.get() != 0,
            from.get() != 0,
            from.getLong());
    return new PeerCall.Result(digest, from.getLong(), from.getInt(), from.get() != 0, Copied.NONE);
  }

  private static <T extends ApiMessage> T with(T message, ByteBuffer field) {
    byte[] bytes = new byte[field.flip().remaining()];
    field.get(bytes);
    PrivateField.COMPARISON.put(message, bytes);
    return message;
  }
}

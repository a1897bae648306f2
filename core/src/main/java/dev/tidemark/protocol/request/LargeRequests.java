package dev.tidemark.protocol.request;

import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Keeps large requests from blocking a shard.
 *
 * <p>A shard parses only small frames; large ones are parsed in the background. A request with
 * independent entries is split into {@link RequestSlices}, which pass through the access rule and
 * the handler in order, as if the client had sent them separately. This also keeps Kafka's hash
 * tables small ({@link KeyHashes}). A request that must take effect atomically is not split, and
 * has a tighter limit on its entries instead ({@link RequestShape}).
 */
public final class LargeRequests {
  /**
   * The background queue for large requests from clients. Each shard has one such queue, which uses
   * at most one core.
   */
  public static final String QUEUE = "large-requests";

  /** A separate queue for other nodes, so that clients cannot delay replication. */
  public static final String NODE_QUEUE = "large-node-requests";

  /** The position of the client id, after the API key, its version and the correlation id. */
  private static final int CLIENT_ID_AT = 8;

  private static final int MAX_CHARS_ON_SHARD = 1 << 20;

  /**
   * Kafka's limit on the metadata records of one request. It applies to the whole request, not to
   * each slice.
   */
  static final int MAX_CHANGES = 10_000;

  private LargeRequests() {}

  /** True if the frame must be parsed with {@link #read}. Scans at most one slice's entries. */
  public static boolean isLarge(ByteBuffer frame) {
    if (frame.remaining() < CountedReadable.MIN_REQUEST_BYTES || !isSupported(frame)) {
      return false;
    }
    int maxEntries = RequestShape.of(apiOf(frame)).sliceEntries();
    if (frame.remaining() <= maxEntries) {
      return false;
    }
    if (frame.remaining() > RequestSlices.MAX_BYTES) {
      return true;
    }
    OutlineReader reader = new OutlineReader(frame.duplicate(), maxEntries, MAX_CHARS_ON_SHARD);
    return Failures.tryGet(
        () -> {
          reader.skipStruct(headerSchema(frame));
          reader.skipStruct(bodySchema(frame));
          return false;
        },
        // Also for a malformed frame, since Kafka's reader may read further than this scan.
        e -> true);
  }

  /** Returns the client id of a large frame, or null if it is absent or malformed. */
  public static @Nullable String clientIdOf(ByteBuffer frame) {
    int at = frame.position() + CLIENT_ID_AT + Short.BYTES;
    int length = frame.getShort(at - Short.BYTES);
    return length < 0 || length > frame.limit() - at
        ? null
        : StandardCharsets.UTF_8.decode(frame.slice(at, length)).toString();
  }

  /**
   * Throws if the header has too many tagged fields for Kafka's reader. This covers unsupported
   * versions, which {@link #isLarge} does not scan.
   */
  static void checkHeader(ByteBuffer frame) {
    if (frame.remaining() > RequestSlices.MAX_ENTRIES
        && ApiKeys.hasId(frame.getShort(frame.position()))
        && !isSupported(frame)) {
      var _ = afterHeader(frame.duplicate());
    }
  }

  /** True for a Produce request with acks=0. Reads only the fields before its topics. */
  public static boolean hasNoAcks(ByteBuffer frame) {
    return Failures.tryGet(
        () -> {
          if (!isSupported(frame) || apiOf(frame) != ApiKeys.PRODUCE) {
            return false;
          }
          ByteBuffer fields = frame.duplicate();
          OutlineReader reader = afterHeader(fields);
          reader.skip(bodySchema(frame).get("transactional_id").def.type);
          return fields.getShort() == 0;
        },
        e -> false); // a malformed request would only close the connection
  }

  /**
   * Like {@link ReceivedRequest#parse}, for a large frame. Must run in the background. If the
   * result has slices, its body is the first slice.
   */
  public static ReceivedRequest read(ByteBuffer frame) {
    int sizeInBytes = frame.remaining();
    var _ =
        Failures.tryGet(
            () -> afterHeader(frame.duplicate()),
            e -> {
              throw ReceivedRequest.unreadable("the request header", e);
            });
    RequestHeader header = ReceivedRequest.parseHeader(frame);
    return Failures.tryGet(
        () ->
            RequestShape.of(header.apiKey()).sliceDepth() == 0
                ? readWhole(header, frame, sizeInBytes)
                : readSlices(header, frame, sizeInBytes),
        e -> {
          throw ReceivedRequest.unreadable(header, e);
        });
  }

  private static ReceivedRequest readWhole(RequestHeader header, ByteBuffer body, int sizeInBytes) {
    RequestShape shape = RequestShape.of(header.apiKey());
    int maxEntries = shape.maxEntries();
    var reader =
        new OutlineReader(body.duplicate(), shape.maxEntriesRead(), RequestSlices.MAX_BYTES);
    (shape.isInterBroker() ? reader : reader.checkingKeys()).skipStruct(schemaOf(header));
    if (reader.entries() <= maxEntries) {
      return ReceivedRequest.parseBody(header, body, sizeInBytes);
    }
    RequestLimitException excess = RequestLimitException.tooManyEntries(maxEntries);
    throw excess.withResponse(header, () -> ReceivedRequest.parseBody(header, body, sizeInBytes));
  }

  private static ReceivedRequest readSlices(
      RequestHeader header, ByteBuffer frameBody, int sizeInBytes) {
    DetachedRecords records = null;
    Outline body;
    if (header.apiKey() == ApiKeys.PRODUCE) {
      records = new DetachedRecords(outline(header, frameBody), header.headerVersion() >= 2);
      body = outline(header, records.rest());
    } else {
      RequestSlices.checkBytes(frameBody.remaining());
      body = outline(header, frameBody);
    }
    if (!RepeatedKeys.KEYED_APIS.contains(header.apiKey())) {
      // Remove duplicates across all slices. A request without keys is parsed in linear time.
      var data = ReceivedRequest.withoutDuplicates(header, frameBody);
      var distinct = MessageUtil.toByteBufferAccessor(data, header.apiVersion()).buffer();
      body = outline(header, distinct);
    }
    RequestSlices slices = RequestSlices.of(header, body, records);
    Errors tooMany = errorForTooManyChanges(header.apiKey());
    if (tooMany != null && changes(header, body, slices) > MAX_CHANGES) {
      slices =
          slices.failingWith(
              tooMany.exception(
                  "A request may change at most %d partitions or other resources; send several requests."
                      .formatted(MAX_CHANGES)));
    }
    ReceivedRequest first = slices.read(0);
    long committedIdBytes =
        (long) Utils.utf8Length(committingGroup(first)) * (body.entries() - body.children().size());
    if (first.excess() == null && committedIdBytes > RequestText.MAX_REPEATED_CHARS) {
      // Fail up front: the handler would notice only after it has committed some slices.
      slices =
          slices.failingWith(
              Errors.INVALID_COMMIT_OFFSET_SIZE.exception(
                  "The length of the group id times the number of offsets exceeds %d bytes. Use a shorter group id or commit fewer offsets."
                      .formatted(RequestText.MAX_REPEATED_CHARS)));
      first = slices.read(0);
    }
    return new ReceivedRequest(
        header,
        first.body(),
        false,
        sizeInBytes,
        first.excess(),
        slices.count() == 1 ? null : slices);
  }

  /** Empty if the request commits no offsets. */
  private static String committingGroup(ReceivedRequest request) {
    ApiMessage data = request.body().data();
    if (data instanceof OffsetCommitRequestData commit) {
      return commit.groupId();
    }
    return data instanceof TxnOffsetCommitRequestData commit ? commit.groupId() : "";
  }

  /** Returns the error that the controller would use, or null for an API without that limit. */
  private static @Nullable Errors errorForTooManyChanges(ApiKeys api) {
    return switch (api) {
      case CREATE_TOPICS,
          CREATE_PARTITIONS,
          ALTER_CONFIGS,
          INCREMENTAL_ALTER_CONFIGS,
          ALTER_CLIENT_QUOTAS ->
          Errors.POLICY_VIOLATION;
      default -> null;
    };
  }

  private static long changes(RequestHeader header, Outline body, RequestSlices slices) {
    if (header.apiKey() != ApiKeys.CREATE_TOPICS || body.children().size() > MAX_CHANGES) {
      return body.children().size();
    }
    long partitions = 0;
    for (int i = 0; i < slices.count(); i++) {
      for (var topic : ((CreateTopicsRequestData) slices.read(i).body().data()).topics()) {
        partitions += Math.max(1, Math.max(topic.numPartitions(), topic.assignments().size()));
      }
    }
    return partitions;
  }

  private static Outline outline(RequestHeader header, ByteBuffer body) {
    RequestShape shape = RequestShape.of(header.apiKey());
    return new OutlineReader(body.duplicate(), shape.maxEntriesRead(), Long.MAX_VALUE)
        .read(schemaOf(header), shape.sliceDepth());
  }

  private static Schema schemaOf(RequestHeader header) {
    return header.apiKey().messageType.requestSchemas()[header.apiVersion()];
  }

  private static OutlineReader afterHeader(ByteBuffer frame) {
    Schema header = headerSchema(frame);
    OutlineReader reader = new OutlineReader(frame, RequestSlices.MAX_ENTRIES, MAX_CHARS_ON_SHARD);
    reader.skipStruct(header);
    return reader;
  }

  private static boolean isSupported(ByteBuffer frame) {
    return ApiKeys.hasId(frame.getShort(frame.position()))
        && apiOf(frame).isVersionSupported(versionOf(frame));
  }

  private static ApiKeys apiOf(ByteBuffer frame) {
    return ApiKeys.forId(frame.getShort(frame.position()));
  }

  private static short versionOf(ByteBuffer frame) {
    return frame.getShort(frame.position() + Short.BYTES);
  }

  private static Schema headerSchema(ByteBuffer frame) {
    return RequestHeaderData.SCHEMAS[apiOf(frame).requestHeaderVersion(versionOf(frame))];
  }

  private static Schema bodySchema(ByteBuffer frame) {
    return apiOf(frame).messageType.requestSchemas()[versionOf(frame)];
  }
}

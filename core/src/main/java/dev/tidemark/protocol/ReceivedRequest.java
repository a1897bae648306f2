package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * A request as it came: header and body. The body refers to the frame's memory where it holds
 * records.
 *
 * @param unsupportedVersion true for an ApiVersions request of a version we do not know: it is
 *     answered in version 0 with the versions we do know (KIP-35), everything else of that kind is
 *     an {@link UnsupportedVersionException}
 * @param sizeInBytes of the whole frame
 * @param excess the limit that the request exceeds, if it is to get an error response for that
 * @param slices of a request that is handled in several events; {@code body} is then the first
 */
public record ReceivedRequest(
    RequestHeader header,
    AbstractRequest body,
    boolean unsupportedVersion,
    int sizeInBytes,
    @Nullable ApiException excess,
    @Nullable RequestSlices slices) {

  /** For answers without records. */
  public static final BaseRecords NO_RECORDS = MemoryRecords.EMPTY;

  /** A request within all limits. */
  public ReceivedRequest(
      RequestHeader header, AbstractRequest body, boolean unsupportedVersion, int sizeInBytes) {
    this(header, body, unsupportedVersion, sizeInBytes, null, null);
  }

  /**
   * Parses a frame without its length prefix.
   *
   * @throws InvalidRequestException if the bytes are no request; the peer cannot be answered
   * @throws UnsupportedVersionException if the version of a known API is not known
   */
  public static ReceivedRequest parse(ByteBuffer frame) {
    int sizeInBytes = frame.remaining();
    RequestHeader header = parseHeader(frame);
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    if (!api.isVersionSupported(version)) {
      if (api == ApiKeys.API_VERSIONS) {
        return new ReceivedRequest(
            header,
            new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0),
            true,
            sizeInBytes);
      }
      throw new UnsupportedVersionException(
          "version %d of %s is not supported; known are %d to %d"
              .formatted(version, api.name, api.oldestVersion(), api.latestVersion()));
    }
    return parseBody(header, frame, sizeInBytes);
  }

  static ReceivedRequest parseBody(RequestHeader header, ByteBuffer bytes, int sizeInBytes) {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    int start = bytes.position();
    try {
      Readable fields =
          sizeInBytes < CountedReadable.FROM_BYTES
              ? new ByteBufferAccessor(bytes)
              : new CountedReadable(api, version, bytes);
      // Like Kafka, ignore bytes after the body: librdkafka pads its Metadata request.
      AbstractRequest body = AbstractRequest.parseRequest(api, version, fields).request;
      RequestedKeys.normalize(body.data());
      ApiException excess =
          fields instanceof CountedReadable counted && counted.mayRepeatLongText()
              ? RequestText.excess(api, version, bytes.duplicate().position(start))
              : null;
      return new ReceivedRequest(header, body, false, sizeInBytes, excess, null);
    } catch (RuntimeException e) {
      throw unreadable(header, e);
    }
  }

  /** The message of a request that is about to be sliced. */
  static ApiMessage withoutRepetitions(RequestHeader header, ByteBuffer body) {
    ApiMessage data = header.apiKey().messageType.newRequest();
    data.read(new CountedReadable(header.apiKey(), header.apiVersion(), body), header.apiVersion());
    RequestedKeys.removeRepetitions(data);
    return data;
  }

  ReceivedRequest failingWith(ApiException cause) {
    return new ReceivedRequest(header, body, unsupportedVersion, sizeInBytes, cause, slices);
  }

  ReceivedRequest withSize(int bytes) {
    return new ReceivedRequest(header, body, unsupportedVersion, bytes, excess, slices);
  }

  static RequestHeader parseHeader(ByteBuffer frame) {
    try {
      LargeRequests.checkHeader(frame);
      RequestHeader header = RequestHeader.parse(frame);
      String unused = RequestText.encodable(header.clientId());
      return header;
    } catch (RuntimeException e) {
      throw unreadable("the request header", e);
    }
  }

  static RuntimeException unreadable(RequestHeader header, RuntimeException cause) {
    return cause instanceof RequestLimitException limit
        ? limit.answering(header)
        : unreadable(
            "the body of %s version %d".formatted(header.apiKey().name, header.apiVersion()),
            cause);
  }

  /** Kafka's generated readers throw what the byte at hand brings about. */
  static RuntimeException unreadable(String part, RuntimeException cause) {
    return cause instanceof InvalidRequestException || cause instanceof UnsupportedVersionException
        ? cause
        : new InvalidRequestException(part + " cannot be read: " + cause, cause);
  }

  /** True if these records begin with a batch that is compressed with zstd (KIP-110). */
  public static boolean isZstd(ByteBuffer records) {
    if (records.remaining() < BatchHeader.SIZE) {
      return false;
    }
    BatchHeader header = new BatchHeader();
    header.wrap(records, records.position());
    return header.compressionId() == CompressionType.ZSTD.id;
  }

  /** The bytes of the records in a Produce request's partition, or null when it has none. */
  public static @Nullable ByteBuffer recordsOf(PartitionProduceData partition) {
    BaseRecords records = partition.records();
    return records == null ? null : ((MemoryRecords) records).buffer();
  }
}

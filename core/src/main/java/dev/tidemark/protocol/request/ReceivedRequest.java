package dev.tidemark.protocol.request;

import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.shard.Failures;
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
 * A parsed request. Any records in the body refer to the frame's memory.
 *
 * @param unsupportedVersion true for an ApiVersions request in an unsupported version, which gets a
 *     version 0 response with the supported versions (KIP-35); for other APIs, parsing throws
 *     {@link UnsupportedVersionException}
 * @param sizeInBytes the size of the whole frame
 * @param excess the error to respond with if the request exceeds a limit
 * @param slices set if the request is handled in several events; {@code body} is then the first
 *     slice
 */
public record ReceivedRequest(
    RequestHeader header,
    AbstractRequest body,
    boolean unsupportedVersion,
    int sizeInBytes,
    @Nullable ApiException excess,
    @Nullable RequestSlices slices) {

  /** For responses without records. */
  public static final BaseRecords NO_RECORDS = MemoryRecords.EMPTY;

  /** A request within all limits. */
  public ReceivedRequest(
      RequestHeader header, AbstractRequest body, boolean unsupportedVersion, int sizeInBytes) {
    this(header, body, unsupportedVersion, sizeInBytes, null, null);
  }

  /**
   * Parses a frame without its length prefix.
   *
   * @throws InvalidRequestException if the frame is malformed, so that no response is possible
   * @throws UnsupportedVersionException if the API is known but the version is not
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
      String message =
          "version %d of %s is not supported; the supported versions are %d to %d"
              .formatted(version, api.name, api.oldestVersion(), api.latestVersion());
      throw version >= 0 && version < api.oldestVersion()
          ? new RemovedVersionException(message, header.clientId())
          : new UnsupportedVersionException(message);
    }
    return parseBody(header, frame, sizeInBytes);
  }

  static ReceivedRequest parseBody(RequestHeader header, ByteBuffer bytes, int sizeInBytes) {
    return parseSlice(header, bytes, sizeInBytes, 1);
  }

  static ReceivedRequest parseSlice(
      RequestHeader header, ByteBuffer bytes, int sizeInBytes, int slices) {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    int start = bytes.position();
    return Failures.tryGet(
        () -> {
          Readable fields =
              sizeInBytes < CountedReadable.MIN_REQUEST_BYTES
                  ? new ByteBufferAccessor(bytes)
                  : new CountedReadable(api, version, bytes, slices);
          // Like Kafka, ignore bytes after the body: librdkafka pads its Metadata request.
          AbstractRequest body = AbstractRequest.parseRequest(api, version, fields).request;
          RequestedKeys.normalize(body.data());
          ApiException excess =
              fields instanceof CountedReadable counted && counted.mayRepeatLongText()
                  ? RequestText.excess(api, version, bytes.duplicate().position(start))
                  : null;
          return new ReceivedRequest(header, body, false, sizeInBytes, excess, null);
        },
        e -> {
          throw unreadable(header, e);
        });
  }

  /** Parses a request that is about to be sliced, and removes its duplicate entries. */
  static ApiMessage withoutDuplicates(RequestHeader header, ByteBuffer body) {
    ApiMessage data = header.apiKey().messageType.newRequest();
    data.read(
        new CountedReadable(header.apiKey(), header.apiVersion(), body, 1), header.apiVersion());
    RequestedKeys.removeDuplicates(data);
    return data;
  }

  ReceivedRequest failingWith(ApiException cause) {
    return new ReceivedRequest(header, body, unsupportedVersion, sizeInBytes, cause, slices);
  }

  ReceivedRequest withSize(int bytes) {
    return new ReceivedRequest(header, body, unsupportedVersion, bytes, excess, slices);
  }

  static RequestHeader parseHeader(ByteBuffer frame) {
    return Failures.tryGet(
        () -> {
          LargeRequests.checkHeader(frame);
          RequestHeader header = RequestHeader.parse(frame);
          String _ = RequestText.encodable(header.clientId());
          return header;
        },
        e -> {
          throw unreadable("the request header", e);
        });
  }

  static RuntimeException unreadable(RequestHeader header, RuntimeException cause) {
    return cause instanceof RequestLimitException limit
        ? limit.withResponse(header)
        : unreadable(
            "the body of %s version %d".formatted(header.apiKey().name, header.apiVersion()),
            cause);
  }

  /** Wraps the various exceptions that Kafka's generated readers throw on malformed input. */
  static RuntimeException unreadable(String part, RuntimeException cause) {
    return cause instanceof InvalidRequestException || cause instanceof UnsupportedVersionException
        ? cause
        : new InvalidRequestException(part + " cannot be read: " + cause, cause);
  }

  /** True if the first batch is compressed with zstd (KIP-110). */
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

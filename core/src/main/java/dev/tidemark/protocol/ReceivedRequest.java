package dev.tidemark.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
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
 */
public record ReceivedRequest(
    RequestHeader header,
    AbstractRequest body,
    boolean unsupportedVersion,
    int sizeInBytes,
    @Nullable String excess) {

  /** For answers without records. */
  public static final BaseRecords NO_RECORDS = MemoryRecords.EMPTY;

  /** A request within all limits. */
  public ReceivedRequest(
      RequestHeader header, AbstractRequest body, boolean unsupportedVersion, int sizeInBytes) {
    this(header, body, unsupportedVersion, sizeInBytes, null);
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
    int start = frame.position();
    try {
      Readable fields =
          sizeInBytes < CountedReadable.FROM_BYTES
              ? new ByteBufferAccessor(frame)
              : new CountedReadable(api, version, frame);
      // Like Kafka, ignore bytes after the body: librdkafka pads its Metadata request.
      AbstractRequest body = AbstractRequest.parseRequest(api, version, fields).request;
      RequestedKeys.normalize(body.data());
      String excess =
          fields instanceof CountedReadable counted && counted.mayRepeatLongText()
              ? RequestText.excess(api, version, frame.duplicate().position(start))
              : null;
      return new ReceivedRequest(header, body, false, sizeInBytes, excess);
    } catch (InvalidRequestException | UnsupportedVersionException e) {
      throw e;
    } catch (RuntimeException e) {
      // Kafka's generated readers throw what the byte at hand brings about.
      throw new InvalidRequestException(
          "the body of %s version %d cannot be read: %s".formatted(api.name, version, e), e);
    }
  }

  private static RequestHeader parseHeader(ByteBuffer frame) {
    try {
      RequestHeader header = RequestHeader.parse(frame);
      String unused = RequestText.encodable(header.clientId());
      return header;
    } catch (InvalidRequestException | UnsupportedVersionException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new InvalidRequestException("the request header cannot be read: " + e, e);
    }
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

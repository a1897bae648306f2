package dev.tidemark.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * A node's release, in a tagged field of the ApiVersions response to a request that has the same
 * tag. Apache Kafka and releases before 0.2.0 ignore it.
 */
public final class SoftwareVersionField {
  /** The version of the build; a test compares the two. */
  public static final String CURRENT = "0.2.0";

  private static final int TAG = 10_200;

  private SoftwareVersionField() {}

  public static void request(ApiVersionsRequestData request) {
    TaggedLong.put(request, TAG, 1);
  }

  /** Adds this node's release if the request has the tag. */
  public static void respond(ApiVersionsRequestData request, ApiVersionsResponseData response) {
    if (TaggedLong.get(request, TAG, 0) == 1) {
      response.unknownTaggedFields().add(new RawTaggedField(TAG, CURRENT.getBytes(UTF_8)));
    }
  }

  /** Returns null if the node does not support the field. */
  public static @Nullable String get(ApiVersionsResponseData response) {
    return response.unknownTaggedFields().stream()
        .filter(field -> field.tag() == TAG)
        .findFirst()
        .map(field -> new String(field.data(), UTF_8))
        .orElse(null);
  }
}

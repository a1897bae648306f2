package dev.tidemark.protocol.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.jspecify.annotations.Nullable;

/**
 * The tagged field of an ApiVersions response that reports the node's release. It is sent only if
 * the request has the same tag. Apache Kafka and releases before 0.2.0 ignore it.
 */
public final class SoftwareVersionField {
  /** This release. A test checks that it equals the build's version. */
  public static final String CURRENT = "0.5.0";

  private SoftwareVersionField() {}

  public static void request(ApiVersionsRequestData request) {
    PrivateField.SOFTWARE_VERSION.putLong(request, 1);
  }

  /** Adds this node's release if the request has the tag. */
  public static void respond(ApiVersionsRequestData request, ApiVersionsResponseData response) {
    if (PrivateField.SOFTWARE_VERSION.longIn(request, 0) == 1) {
      PrivateField.SOFTWARE_VERSION.put(response, CURRENT.getBytes(UTF_8));
    }
  }

  /** Returns null if the node does not support the field. */
  public static @Nullable String get(ApiVersionsResponseData response) {
    byte[] version = PrivateField.SOFTWARE_VERSION.bytesIn(response);
    return version == null ? null : new String(version, UTF_8);
  }
}

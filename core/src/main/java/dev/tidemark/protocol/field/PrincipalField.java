package dev.tidemark.protocol.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The tagged field of ApiVersions that reports the caller's principal, which a client cannot derive
 * from its certificate or token. Apache Kafka and releases before 0.2.0 ignore it.
 */
public final class PrincipalField {
  /** The first request version with tagged fields. */
  public static final short VERSION = 3;

  private PrincipalField() {}

  public static ApiVersionsRequestData request() {
    var request =
        new ApiVersionsRequestData()
            .setClientSoftwareName("tidemark-cli")
            .setClientSoftwareVersion(SoftwareVersionField.CURRENT);
    PrivateField.PRINCIPAL.putLong(request, 1);
    return request;
  }

  /** Adds the principal if the request has the tag. */
  public static void respond(ApiMessage request, ApiMessage response, KafkaPrincipal caller) {
    if (PrivateField.PRINCIPAL.longIn(request, 0) == 1) {
      PrivateField.PRINCIPAL.put(response, caller.toString().getBytes(UTF_8));
    }
  }

  public static Optional<String> get(ApiMessage response) {
    return Optional.ofNullable(PrivateField.PRINCIPAL.bytesIn(response))
        .map(bytes -> new String(bytes, UTF_8));
  }
}

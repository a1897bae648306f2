package dev.tidemark.cli.s3;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a bucket is reached.
 *
 * @param endpoint null for Amazon S3
 * @param keyFile for {@link Credentials#FILE}
 * @param encryption the server-side encryption to request, such as {@code AES256}
 * @param caFile the certificates to trust in place of the JDK's, in PEM
 * @param timeout how long a request is retried
 */
public record S3Config(
    @Nullable URI endpoint,
    String region,
    Credentials credentials,
    @Nullable Path keyFile,
    @Nullable String encryption,
    @Nullable String kmsKey,
    @Nullable Path caFile,
    Duration timeout) {
  /** The one source of credentials. None falls back to another. */
  public enum Credentials {
    ENV,
    FILE,
    WEB_IDENTITY,
    CONTAINER,
    INSTANCE
  }
}

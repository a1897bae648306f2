package dev.tidemark.server.s3;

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
    S3Caller caller,
    @Nullable URI endpoint,
    String region,
    Credentials credentials,
    @Nullable Path keyFile,
    @Nullable String encryption,
    @Nullable String kmsKey,
    @Nullable Path caFile,
    Duration timeout) {
  private static final long MIN_SILENCE_MS = 3_000;
  private static final long MAX_SILENCE_MS = 30_000;

  /** A broker retries only briefly, but a busy store needs time to commit a large object. */
  private static final long BROKER_SILENCE_MS = 15_000;

  /** The one source of credentials. None falls back to another. */
  public enum Credentials {
    ENV,
    FILE,
    WEB_IDENTITY,
    CONTAINER,
    INSTANCE
  }

  /** How long one attempt may move no byte. */
  Duration maxSilence() {
    return Duration.ofMillis(
        caller == S3Caller.BROKER
            ? BROKER_SILENCE_MS
            : Math.max(MIN_SILENCE_MS, Math.min(MAX_SILENCE_MS, timeout.toMillis() / 2)));
  }

  String nameOf(String setting) {
    return caller.nameOf(setting);
  }
}

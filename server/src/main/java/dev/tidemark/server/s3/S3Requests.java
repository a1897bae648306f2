package dev.tidemark.server.s3;

import dev.tidemark.env.ObjectStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import javax.net.ssl.SSLHandshakeException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/** Counts and repeats the requests to a bucket, and explains their failures. */
final class S3Requests {
  private static final long FIRST_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 4_000;
  private static final long NOTICE_NS = 5_000_000_000L;
  private static final Set<Integer> RETRIABLE_STATUSES = Set.of(408, 409, 429, 500, 502, 503, 504);
  private static final Set<String> RETRIABLE_CODES =
      Set.of("RequestTimeout", "BadDigest", "IncompleteBody");

  enum Kind {
    PUT,
    GET,
    LIST,
    DELETE
  }

  /** One idempotent request. */
  interface Attempt<T> {
    T run() throws IOException;
  }

  private final S3Location location;
  private final S3Config config;
  private final AtomicLongArray counts = new AtomicLongArray(Kind.values().length);
  private final AtomicBoolean isWaiting = new AtomicBoolean();

  S3Requests(S3Location location, S3Config config) {
    this.location = location;
    this.config = config;
  }

  @SuppressWarnings("EnumOrdinal") // an index that is never stored
  Map<String, Long> counts() {
    Map<String, Long> all = new LinkedHashMap<>();
    for (Kind kind : Kind.values()) {
      all.put(kind.name(), counts.get(kind.ordinal()));
    }
    return all;
  }

  /** Repeats until the timeout, unless the store's error is final. */
  @SuppressWarnings("EnumOrdinal")
  <T> T call(Kind kind, String key, Attempt<T> attempt) throws IOException {
    String action =
        "cannot %s %s at %s"
            .formatted(
                kind.name().toLowerCase(Locale.ROOT),
                location.urlOf(key),
                Objects.toString(config.endpoint(), "Amazon S3 in " + config.region()));
    long startNs = System.nanoTime();
    for (long backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs)) {
      try {
        counts.incrementAndGet(kind.ordinal());
        T result = attempt.run();
        isWaiting.set(false);
        return result;
      } catch (IOException | UncheckedIOException | SdkException e) {
        if (Thread.currentThread().isInterrupted()) {
          throw new InterruptedIOException(action + ": interrupted");
        }
        String problem = Causes.oneLine(action + ": " + reason(e));
        long waitedNs = System.nanoTime() - startNs;
        if (e instanceof AwsServiceException denial && denial.statusCode() == 403) {
          throw new ObjectStore.DeniedException(problem, e);
        } else if (!isRetriable(e) || waitedNs >= config.timeout().toNanos()) {
          throw new IOException(problem, e);
        } else if (config.caller() == S3Caller.COMMAND
            && waitedNs >= NOTICE_NS
            && !isWaiting.getAndSet(true)) {
          System.err.println("Waiting: " + problem + ".");
        }
        pause(ThreadLocalRandom.current().nextLong(backoffMs / 2, backoffMs));
      }
    }
  }

  private static void pause(long durationMs) throws InterruptedIOException {
    try {
      Thread.sleep(durationMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the bucket");
    }
  }

  private static boolean isRetriable(Exception failure) {
    if (failure instanceof AwsServiceException response) {
      return RETRIABLE_STATUSES.contains(response.statusCode())
          || RETRIABLE_CODES.contains(codeOf(response));
    }
    boolean isNetwork = false;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateException) {
        return false;
      }
      isNetwork |= cause instanceof IOException;
    }
    return isNetwork;
  }

  static String codeOf(AwsServiceException response) {
    var details = response.awsErrorDetails();
    return details == null || details.errorCode() == null
        ? "HTTP status " + response.statusCode()
        : details.errorCode();
  }

  private String reason(Exception failure) {
    if (failure instanceof AwsServiceException response) {
      String code = codeOf(response);
      return explain(code, response) + " (" + code + ")";
    }
    Throwable cause = failure;
    while (!(cause instanceof IOException) && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof SSLHandshakeException) {
      return Causes.clause(cause)
          + "; if a private CA has signed its certificate, pass that with "
          + config.nameOf("ca-file");
    }
    return cause instanceof UnknownHostException
        ? "the host " + cause.getMessage() + " is unknown"
        : Causes.clause(cause);
  }

  /** Some of the store's own texts repeat the request's headers, which may hold a token. */
  private String explain(String code, AwsServiceException response) {
    return switch (code) {
      case "NoSuchBucket" -> "the bucket " + location.bucket() + " does not exist";
      case "InvalidAccessKeyId" -> "the store does not know the access key id";
      case "SignatureDoesNotMatch" -> "the secret access key is wrong";
      case "ExpiredToken", "InvalidToken" -> "the session token is wrong or has expired";
      case "AccessDenied" -> "the credentials do not allow this: " + textOf(response);
      case "NoSuchKey" ->
          "there is no such object; if %s names the bucket, leave that out"
              .formatted(config.nameOf("endpoint"));
      case "RequestTimeTooSkewed" -> "this machine's clock differs too much from the store's";
      case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
          "the bucket is not in the "
              + config.nameOf("region")
              + " "
              + config.region()
              + response
                  .awsErrorDetails()
                  .sdkHttpResponse()
                  .firstMatchingHeader("x-amz-bucket-region")
                  .map(region -> ", but in " + region)
                  .orElse("");
      default -> textOf(response);
    };
  }

  private static String textOf(AwsServiceException response) {
    return response.awsErrorDetails() == null || response.awsErrorDetails().errorMessage() == null
        ? "the server rejects the request"
        : response.awsErrorDetails().errorMessage().strip().replaceFirst("\\.$", "");
  }
}

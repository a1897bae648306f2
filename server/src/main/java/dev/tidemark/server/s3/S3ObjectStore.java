package dev.tidemark.server.s3;

import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.S3Requests.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.ThreadFactoryBuilder;

/**
 * An {@link ObjectStore} that speaks S3. It keeps to the requests that other stores implement too:
 * one PUT with Content-MD5 for each object, no chunked encoding, no trailing checksums, and single
 * deletions.
 */
public final class S3ObjectStore implements ObjectStore {
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;

  /** At this rate, even an upload that was given up releases its thread. */
  private static final long MIN_BYTES_PER_SECOND = 20_000;

  private final S3Location location;
  private final S3Config config;
  private final S3Client client;
  private final S3Requests requests;
  private final ExecutorService senders =
      Executors.newCachedThreadPool(new ThreadFactoryBuilder().threadNamePrefix("s3-put").build());

  private S3ObjectStore(S3Location location, S3Config config, AwsCredentialsProvider credentials)
      throws S3SetupException {
    this.location = location;
    this.config = config;
    requests = new S3Requests(location, config);
    client =
        SdkClients.configure(S3Client.builder(), config, config.endpoint())
            .credentialsProvider(credentials)
            .putAuthScheme(new HeaderSigning())
            .forcePathStyle(config.endpoint() != null)
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
            .build();
  }

  /** Obtains the credentials, and sends no request to the bucket yet. */
  public static ObjectStore open(S3Location location, S3Config config, Map<String, String> env)
      throws S3SetupException {
    AwsCredentialsProvider credentials = S3Credentials.of(config, env);
    try {
      var _ = credentials.resolveCredentials();
    } catch (SdkException | IllegalStateException | UncheckedIOException e) {
      throw new S3SetupException(
          "cannot get %s credentials: %s; correct this, or choose other %s"
              .formatted(
                  config.credentials().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                  Causes.clause(e),
                  config.nameOf("credentials")),
          e);
    }
    return new S3ObjectStore(location, config, credentials);
  }

  @Override
  public void put(String key, Content content) throws IOException {
    boolean _ = put(key, content, null);
  }

  @Override
  public boolean putIfAbsent(String key, Content content) throws IOException {
    return put(key, content, "*");
  }

  private boolean put(String key, Content content, @Nullable String ifNoneMatch)
      throws IOException {
    long bytes = content.bytes();
    Duration silence = config.maxSilence();
    Duration limit = silence.multipliedBy(2).plusSeconds(bytes / MIN_BYTES_PER_SECOND);
    PutObjectRequest request =
        PutObjectRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .contentMD5(content.md5())
            .ifNoneMatch(ifNoneMatch)
            .serverSideEncryption(config.encryption())
            .ssekmsKeyId(config.kmsKey())
            .overrideConfiguration(one -> one.apiCallAttemptTimeout(limit))
            .build();
    Optional<PutObjectResponse> response =
        requests.call(
            Kind.PUT,
            key,
            () -> {
              WatchedUpload upload = new WatchedUpload(content.source());
              var body =
                  RequestBody.fromContentProvider(upload::open, bytes, "application/octet-stream");
              try {
                return Optional.of(
                    upload.run(senders, silence, () -> client.putObject(request, body)));
              } catch (S3Exception e) {
                if (e.statusCode() == PRECONDITION_FAILED && ifNoneMatch != null) {
                  return Optional.empty();
                }
                throw e;
              }
            });
    if (response.isPresent()
        && config.encryption() != null
        && !config.encryption().equals(response.get().serverSideEncryptionAsString())) {
      delete(key);
      throw new IOException(
          "the store of %s ignores %s %s"
              .formatted(location, config.nameOf("encryption"), config.encryption()));
    }
    return response.isPresent();
  }

  @Override
  public @Nullable InputStream get(String key, long position, long bytes) throws IOException {
    String last = bytes > Long.MAX_VALUE - 1 - position ? "" : "" + (position + bytes - 1);
    try {
      var body = getRange(key, position + "-" + last, null);
      if (body == null) {
        return null;
      }
      String version = body.response().eTag();
      return new Download(
          location.urlOf(key),
          body,
          skipped -> getRange(key, (position + skipped) + "-" + last, version));
    } catch (IOException e) {
      if (e.getCause() instanceof S3Exception s3 && s3.statusCode() == RANGE_NOT_SATISFIABLE) {
        return InputStream.nullInputStream();
      }
      throw e;
    }
  }

  private @Nullable ResponseInputStream<GetObjectResponse> getRange(
      String key, String range, @Nullable String version) throws IOException {
    GetObjectRequest request =
        GetObjectRequest.builder()
            .bucket(location.bucket())
            .key(location.prefix() + key)
            .range("bytes=" + range)
            .ifMatch(version)
            .build();
    try {
      return requests.call(Kind.GET, key, () -> client.getObject(request));
    } catch (IOException e) {
      if (isMissing(e)) {
        return null;
      }
      throw e;
    }
  }

  private static boolean isMissing(IOException failure) {
    return failure.getCause() instanceof S3Exception s3
        && S3Requests.codeOf(s3).equals("NoSuchKey");
  }

  @Override
  public void list(String prefix, Predicate<Entry> visitor) throws IOException {
    String token = null;
    do {
      ListObjectsV2Request request =
          ListObjectsV2Request.builder()
              .bucket(location.bucket())
              .prefix(location.prefix() + prefix)
              .continuationToken(token)
              .build();
      ListObjectsV2Response page =
          requests.call(Kind.LIST, prefix, () -> client.listObjectsV2(request));
      for (S3Object object : page.contents()) {
        String key = object.key().substring(location.prefix().length());
        if (!visitor.test(new Entry(key, object.size(), object.lastModified().toEpochMilli()))) {
          return;
        }
      }
      token = page.nextContinuationToken();
      // A part of the list would pass for all of it.
      if (page.isTruncated() == null || (page.isTruncated() && token == null)) {
        throw new IOException(
            "cannot list %s: the server does not implement ListObjectsV2 of S3"
                .formatted(location.urlOf(prefix)));
      }
      token = page.isTruncated() ? token : null;
    } while (token != null);
  }

  @Override
  public void delete(String key) throws IOException {
    try {
      var _ =
          requests.call(
              Kind.DELETE,
              key,
              () ->
                  client.deleteObject(
                      one -> one.bucket(location.bucket()).key(location.prefix() + key)));
    } catch (IOException e) {
      if (!isMissing(e)) {
        throw e;
      }
    }
  }

  @Override
  public Map<String, Long> requestCounts() {
    return requests.counts();
  }

  @Override
  public void close() {
    senders.shutdownNow();
    client.close();
  }
}

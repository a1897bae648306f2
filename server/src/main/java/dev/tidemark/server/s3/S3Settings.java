package dev.tidemark.server.s3;

import dev.tidemark.server.s3.S3Config.Credentials;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a bucket is reached, as a user has written it; null for what was left out. This class does
 * not load the SDK.
 */
public record S3Settings(
    S3Caller caller,
    @Nullable String endpoint,
    @Nullable String region,
    @Nullable String credentials,
    @Nullable Path keyFile,
    @Nullable Path caFile,
    @Nullable String encryption,
    @Nullable String kmsKey) {
  private static final String KMS = "aws:kms";

  /** What stores without regions expect in a signature. */
  private static final String ANY_REGION = "us-east-1";

  /** The variables of this process. An empty one counts as not set. */
  public static Map<String, String> environment() {
    Map<String, String> env = new HashMap<>(System.getenv());
    env.values().removeIf(String::isBlank);
    return env;
  }

  /** The same settings for another server. */
  public S3Settings at(@Nullable String otherEndpoint, @Nullable String otherRegion) {
    return new S3Settings(
        caller, otherEndpoint, otherRegion, credentials, keyFile, caFile, encryption, kmsKey);
  }

  /** Fills in from {@code env} what was not given. */
  public S3Config config(Map<String, String> env, Duration timeout) throws S3SetupException {
    URI server = server(env);
    String bundle = env.get("AWS_CA_BUNDLE");
    return new S3Config(
        caller,
        server,
        regionOf(env, server),
        credentialsKind(),
        keyFile,
        encryptionKind(),
        kmsKey,
        caFile != null || bundle == null ? caFile : Path.of(bundle),
        timeout);
  }

  private @Nullable URI server(Map<String, String> env) throws S3SetupException {
    if (endpoint != null) {
      return S3Endpoint.parse(endpoint, caller.nameOf("endpoint"));
    }
    for (String variable : List.of("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")) {
      String value = env.get(variable);
      if (value != null) {
        return S3Endpoint.parse(value, variable);
      }
    }
    return null;
  }

  private String regionOf(Map<String, String> env, @Nullable URI server) throws S3SetupException {
    String name =
        region != null ? region : env.getOrDefault("AWS_REGION", env.get("AWS_DEFAULT_REGION"));
    if (name == null && server == null) {
      throw new S3SetupException(
          "a bucket needs %s if it is in Amazon S3, and otherwise %s"
              .formatted(caller.nameOf("region"), caller.nameOf("endpoint")));
    }
    if (name != null && !name.matches("[A-Za-z0-9][A-Za-z0-9-]*")) {
      throw new S3SetupException(caller.nameOf("region") + " must be a name such as eu-west-1");
    }
    return name == null ? ANY_REGION : name;
  }

  public Credentials credentialsKind() throws S3SetupException {
    Credentials kind =
        switch (credentials != null ? credentials : keyFile != null ? "file" : "env") {
          case "env" -> Credentials.ENV;
          case "file" -> Credentials.FILE;
          case "web-identity" -> Credentials.WEB_IDENTITY;
          case "container" -> Credentials.CONTAINER;
          case "instance" -> Credentials.INSTANCE;
          default ->
              throw new S3SetupException(
                  caller.nameOf("credentials")
                      + " must be env, file, web-identity, container or instance");
        };
    if ((kind == Credentials.FILE) != (keyFile != null)) {
      throw new S3SetupException(
          "%s file needs %s, and no other kind takes it"
              .formatted(caller.nameOf("credentials"), caller.nameOf("key-file")));
    }
    return kind;
  }

  /** The server-side encryption to request; null for none. */
  public @Nullable String encryptionKind() throws S3SetupException {
    String kind = encryption == null && kmsKey != null ? KMS : encryption;
    if (kind != null && !kind.equals(KMS) && (!kind.matches("AES256|none") || kmsKey != null)) {
      throw new S3SetupException(
          "%s must be none, AES256 or aws:kms, and only aws:kms takes %s"
              .formatted(caller.nameOf("encryption"), caller.nameOf("kms-key")));
    }
    return "none".equals(kind) ? null : kind;
  }
}

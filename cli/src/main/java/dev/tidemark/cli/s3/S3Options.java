package dev.tidemark.cli.s3;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.s3.S3Config.Credentials;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how a bucket is reached. This class does not load the SDK. */
public final class S3Options {
  private static final String KMS = "aws:kms";

  /** What stores without regions expect in a signature. */
  private static final String ANY_REGION = "us-east-1";

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "The server of an s3:// target. Default: AWS_ENDPOINT_URL, or else Amazon S3.")
  @Nullable String endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "NAME",
      description = "The bucket's region, which Amazon S3 needs. Default: AWS_REGION.")
  @Nullable String region;

  @Option(
      names = "--s3-credentials",
      paramLabel = "KIND",
      description =
          "env (the default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY), file, web-identity, container or instance.")
  @Nullable String credentials;

  @Option(
      names = "--s3-key-file",
      paramLabel = "FILE",
      description = "Takes the keys from this file, which has the form of ~/.aws/credentials.")
  @Nullable Path keyFile;

  @Option(
      names = "--s3-ca-file",
      paramLabel = "FILE",
      description =
          "Trusts only the certificates in this PEM file. Default: AWS_CA_BUNDLE, or else the JDK's.")
  @Nullable Path caFile;

  @Option(
      names = "--s3-encryption",
      paramLabel = "KIND",
      description = "Has the store encrypt what is written: AES256, aws:kms or none.")
  @Nullable String encryption;

  @Option(
      names = "--s3-kms-key",
      paramLabel = "ID",
      description = "The key for aws:kms. Default: the store's own.")
  @Nullable String kmsKey;

  /** The variables of this process. An empty one counts as not set. */
  public static Map<String, String> environment() {
    Map<String, String> env = new HashMap<>(System.getenv());
    env.values().removeIf(String::isBlank);
    return env;
  }

  /** Fills in from {@code env} what was not given. */
  public S3Config config(Map<String, String> env, Duration timeout) throws CommandException {
    URI server = server(env);
    String bundle = env.get("AWS_CA_BUNDLE");
    return new S3Config(
        server,
        region(env, server),
        credentials(),
        keyFile,
        encryption(),
        kmsKey,
        caFile != null || bundle == null ? caFile : Path.of(bundle),
        timeout);
  }

  private @Nullable URI server(Map<String, String> env) throws CommandException {
    if (endpoint != null) {
      return S3Endpoint.parse(endpoint, "--s3-endpoint");
    }
    for (String variable : List.of("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")) {
      String value = env.get(variable);
      if (value != null) {
        return S3Endpoint.parse(value, variable);
      }
    }
    return null;
  }

  private String region(Map<String, String> env, @Nullable URI server) throws CommandException {
    String name =
        region != null ? region : env.getOrDefault("AWS_REGION", env.get("AWS_DEFAULT_REGION"));
    if (name == null && server == null) {
      throw CommandException.usage(
          "a bucket needs --s3-region if it is in Amazon S3, and otherwise --s3-endpoint");
    }
    if (name != null && !name.matches("[A-Za-z0-9][A-Za-z0-9-]*")) {
      throw CommandException.usage("--s3-region must be a name such as eu-west-1");
    }
    return name == null ? ANY_REGION : name;
  }

  private Credentials credentials() throws CommandException {
    Credentials kind =
        switch (credentials != null ? credentials : keyFile != null ? "file" : "env") {
          case "env" -> Credentials.ENV;
          case "file" -> Credentials.FILE;
          case "web-identity" -> Credentials.WEB_IDENTITY;
          case "container" -> Credentials.CONTAINER;
          case "instance" -> Credentials.INSTANCE;
          default ->
              throw CommandException.usage(
                  "--s3-credentials must be env, file, web-identity, container or instance");
        };
    if ((kind == Credentials.FILE) != (keyFile != null)) {
      throw CommandException.usage(
          "--s3-credentials file needs --s3-key-file, and no other kind takes it");
    }
    return kind;
  }

  private @Nullable String encryption() throws CommandException {
    String kind = encryption == null && kmsKey != null ? KMS : encryption;
    if (kind != null && !kind.equals(KMS) && (!kind.matches("AES256|none") || kmsKey != null)) {
      throw CommandException.usage(
          "--s3-encryption must be none, AES256 or aws:kms, and only aws:kms takes --s3-kms-key");
    }
    return "none".equals(kind) ? null : kind;
  }

  /** The options that ask for encryption: empty if it is turned off, and null if none was given. */
  public @Nullable String encryptionOptions() throws CommandException {
    String kind = encryption();
    if (kind == null) {
      return encryption == null ? null : "";
    }
    return "--s3-encryption " + kind + (kmsKey == null ? "" : " --s3-kms-key " + kmsKey);
  }
}

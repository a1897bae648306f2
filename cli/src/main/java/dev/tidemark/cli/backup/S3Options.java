package dev.tidemark.cli.backup;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.s3.S3Caller;
import dev.tidemark.server.s3.S3Config;
import dev.tidemark.server.s3.S3Location;
import dev.tidemark.server.s3.S3Settings;
import dev.tidemark.server.s3.S3SetupException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how a bucket is reached. This class does not load the SDK. */
final class S3Options {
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

  private S3Settings settings() {
    return new S3Settings(
        S3Caller.COMMAND, endpoint, region, credentials, keyFile, caFile, encryption, kmsKey);
  }

  /** Fills in from {@code env} what was not given. */
  S3Config config(Map<String, String> env, Duration timeout) throws CommandException {
    try {
      return settings().config(env, timeout);
    } catch (S3SetupException e) {
      throw CommandException.usage(FailureText.of(e));
    }
  }

  static S3Location location(String url) throws CommandException {
    try {
      return S3Location.parse(url);
    } catch (S3SetupException e) {
      throw CommandException.usage(FailureText.of(e));
    }
  }

  /** The options that ask for encryption: empty if it is turned off, and null if none was given. */
  @Nullable String encryptionOptions(S3Config config) {
    if (config.encryption() == null) {
      return encryption == null ? null : "";
    }
    return "--s3-encryption "
        + config.encryption()
        + (kmsKey == null ? "" : " --s3-kms-key " + kmsKey);
  }
}

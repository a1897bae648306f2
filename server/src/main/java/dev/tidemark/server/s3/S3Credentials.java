package dev.tidemark.server.s3;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.EditedText;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * Builds the one provider that was asked for. The SDK's default chain would go on to the machine's
 * role when a key is missing, and write with an identity that nobody has chosen.
 */
final class S3Credentials {
  private static final String KEY_ID = "AWS_ACCESS_KEY_ID";
  private static final String SECRET = "AWS_SECRET_ACCESS_KEY";
  private static final String TOKEN = "AWS_SESSION_TOKEN";
  private static final Pattern HEADER_VALUE = Pattern.compile("[\\p{Graph}&&[^\"']]*");

  private S3Credentials() {}

  static AwsCredentialsProvider of(S3Config config, Map<String, String> env)
      throws S3SetupException {
    return switch (config.credentials()) {
      case ENV ->
          keys(
              env,
              "the environment",
              "set both, or use %s or %s"
                  .formatted(config.nameOf("key-file"), config.nameOf("credentials")));
      case FILE -> new RenewedKeys(() -> fromFile(config, env), System::nanoTime);
      case WEB_IDENTITY -> webIdentity(config, env);
      case CONTAINER -> ContainerCredentialsProvider.builder().build();
      case INSTANCE ->
          InstanceProfileCredentialsProvider.builder()
              .endpoint(env.get("AWS_EC2_METADATA_SERVICE_ENDPOINT"))
              .profileFile(SdkClients.noProfiles())
              .build();
    };
  }

  private static AwsCredentialsProvider keys(
      Map<String, String> values, String source, String remedy) throws S3SetupException {
    String id = values.getOrDefault(KEY_ID, "").strip();
    String secret = values.getOrDefault(SECRET, "").strip();
    String token = values.getOrDefault(TOKEN, "").strip();
    if (id.isEmpty() || secret.isEmpty()) {
      throw new S3SetupException("%s lacks %s or %s; %s".formatted(source, KEY_ID, SECRET, remedy));
    }
    // The JDK would print a header that it cannot send.
    if (!HEADER_VALUE.matcher(id + token).matches()) {
      throw new S3SetupException(
          "%s has a space, a quote or a special character in %s or %s; correct it"
              .formatted(source, KEY_ID, TOKEN));
    }
    return StaticCredentialsProvider.create(
        token.isEmpty()
            ? AwsBasicCredentials.create(id, secret)
            : AwsSessionCredentials.create(id, secret, token));
  }

  /** Takes only keys from the file, although a profile could also name a program or a role. */
  private static AwsCredentialsProvider fromFile(S3Config config, Map<String, String> env)
      throws S3SetupException {
    Path file = requireNonNull(config.keyFile());
    String profile = env.getOrDefault("AWS_PROFILE", "default");
    ProfileFile profiles;
    try {
      if (Files.isDirectory(file)) {
        return keys(filesIn(file), file.toString(), "give each a file of its name");
      }
      // The lines before the first section count for any profile.
      String text = "[" + profile + "]\n" + EditedText.read(Files.newInputStream(file));
      profiles = ProfileFile.builder().type(ProfileFile.Type.CREDENTIALS).content(text).build();
    } catch (S3SetupException e) {
      throw e;
    } catch (IOException e) {
      throw new S3SetupException(
          Causes.clause(FileOperationException.of("read", file, e))
              + "; correct "
              + config.nameOf("key-file"));
    } catch (IllegalArgumentException e) {
      throw new S3SetupException(file + " has a line that is neither NAME=VALUE nor [PROFILE]");
    }
    Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    profiles.profile(profile).ifPresent(chosen -> values.putAll(chosen.properties()));
    List<String> others =
        profiles.profiles().keySet().stream().filter(name -> !name.equals(profile)).toList();
    return keys(
        values,
        file.toString(),
        "give each a line NAME=VALUE, at the top or in [%s]%s"
            .formatted(
                profile, others.isEmpty() ? "" : ", or set AWS_PROFILE to one of " + others));
  }

  /** Kubernetes mounts a Secret as a file for each key. */
  private static Map<String, String> filesIn(Path directory) throws IOException {
    // A renewed Secret replaces this link at once, so that both keys are of the same version.
    Path current = directory.resolve("..data");
    Path version = Files.isDirectory(current) ? current.toRealPath() : directory;
    Map<String, String> values = new HashMap<>();
    for (String name : List.of(KEY_ID, SECRET, TOKEN)) {
      if (Files.exists(version.resolve(name))) {
        values.put(name, EditedText.read(Files.newInputStream(version.resolve(name))));
      }
    }
    return values;
  }

  private static AwsCredentialsProvider webIdentity(S3Config config, Map<String, String> env)
      throws S3SetupException {
    String role = env.get("AWS_ROLE_ARN");
    String tokenFile = env.get("AWS_WEB_IDENTITY_TOKEN_FILE");
    if (role == null || tokenFile == null) {
      throw new S3SetupException(
          config.nameOf("credentials")
              + " web-identity needs AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE; set both");
    }
    String endpoint = env.getOrDefault("AWS_ENDPOINT_URL_STS", env.get("AWS_ENDPOINT_URL"));
    URI uri = endpoint == null ? null : S3Endpoint.parse(endpoint, "AWS_ENDPOINT_URL_STS");
    StsClient sts =
        SdkClients.configure(StsClient.builder(), config, uri)
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .build();
    return StsWebIdentityTokenFileCredentialsProvider.builder()
        .stsClient(sts)
        .roleArn(role)
        .roleSessionName(env.getOrDefault("AWS_ROLE_SESSION_NAME", "tidemark"))
        .webIdentityTokenFile(Path.of(tokenFile))
        .build();
  }
}

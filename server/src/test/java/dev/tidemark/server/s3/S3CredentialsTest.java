package dev.tidemark.server.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.tls.TestCertificates;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each kind of credentials, with one mock on loopback in place of every service that issues them.
 */
@Tag("slow")
@Tag("backups")
class S3CredentialsTest {
  private final Map<String, String> env = new HashMap<>();
  private final Map<String, String> properties = new HashMap<>();
  @TempDir Path dir;
  private MockServer store;
  private MockServer issuer;

  /** The SDK prefers these properties to the variables of the process. */
  @BeforeEach
  void start() throws IOException {
    store = new MockServer();
    issuer = new MockServer();
    String url = issuer.uri().toString();
    properties.put("aws.ec2MetadataServiceEndpoint", url);
    properties.put("aws.disableEc2Metadata", "false");
    properties.put("aws.containerServiceEndpoint", url);
    properties.put("aws.containerCredentialsFullUri", url + "/container");
    properties.forEach(System::setProperty);
    env.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", url);
    env.put("AWS_ENDPOINT_URL_STS", url);
    env.put("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
    env.put("AWS_WEB_IDENTITY_TOKEN_FILE", "" + Files.writeString(dir.resolve("jwt"), "the-jwt"));
    String expiry = Instant.now().plus(Duration.ofHours(6)).toString();
    String json =
        "{\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"s\",\"Token\":\"t\",\"Expiration\":\"%s\"}";

    issuer.handler =
        exchange -> {
          String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          String body =
              switch (exchange.getRequestURI().getPath()) {
                case "/container" -> json.formatted("container", expiry);
                case "/latest/api/token" -> "session";
                case "/latest/meta-data/iam/security-credentials/" -> "role";
                case "/latest/meta-data/iam/security-credentials/role" ->
                    json.formatted("instance", expiry);
                default ->
                    form.contains("WebIdentityToken=the-jwt")
                        ? """
                        <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                        <AccessKeyId>web-identity</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
                        <SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials>
                        </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                        """
                            .formatted(expiry)
                        : "";
              };
          MockServer.respond(exchange, body.isEmpty() ? 404 : 200, body);
        };
  }

  @AfterEach
  void stop() {
    properties.keySet().forEach(System::clearProperty);
    store.close();
    issuer.close();
  }

  /** Returns the headers of a request to the store. */
  private Headers send(String... options) throws Exception {
    Map<String, String> given = options.length == 0 ? Map.of() : Map.of(options[0], options[1]);
    String keyFile = given.get("--s3-key-file");
    String caFile = given.get("--s3-ca-file");
    S3Config config =
        new S3Settings(
                S3Caller.COMMAND,
                store.uri().toString(),
                null,
                given.get("--s3-credentials"),
                keyFile == null ? null : Path.of(keyFile),
                caFile == null ? null : Path.of(caFile),
                null,
                null)
            .config(env, Duration.ofMinutes(1));
    try (ObjectStore opened = S3ObjectStore.open(S3Location.parse("s3://bucket"), config, env)) {
      opened.delete("key");
    }
    return store.requests.get(store.requests.size() - 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"web-identity", "container", "instance"})
  void aRoleIsUsedWhenItIsAskedFor(String kind) throws Exception {
    env.putAll(Map.of("AWS_ACCESS_KEY_ID", "static", "AWS_SECRET_ACCESS_KEY", "s"));

    Headers request = send("--s3-credentials", kind);

    assertThat(request.getFirst("Authorization")).contains("Credential=" + kind + "/");
    assertThat(request.getFirst("X-Amz-Security-Token")).isEqualTo("t");
  }

  @ParameterizedTest
  @ValueSource(strings = {"web-identity", "container", "instance"})
  void aRoleThatIsDeniedIsNotReplacedByAnother(String kind) {
    env.putAll(Map.of("AWS_ACCESS_KEY_ID", "static", "AWS_SECRET_ACCESS_KEY", "s"));
    issuer.handler = exchange -> MockServer.fail(exchange, 403, "AccessDenied");

    assertThatThrownBy(() -> send("--s3-credentials", kind))
        .hasMessageContaining("cannot get " + kind + " credentials");
    assertThat(store.requests).isEmpty();
  }

  @Test
  void missingKeysNeverFallBackToARole() throws Exception {
    Path profile = Files.writeString(dir.resolve("keys"), "credential_source=Ec2InstanceMetadata");

    assertThatThrownBy(this::send).hasMessageContaining("the environment lacks AWS_ACCESS_KEY_ID");
    assertThatThrownBy(() -> send("--s3-key-file", "" + profile)).hasMessageContaining("lacks");
    assertThatThrownBy(() -> send("--s3-key-file", "" + dir.resolve("none")))
        .hasMessageContaining("it does not exist");
    assertThat(issuer.requests).isEmpty();
    assertThat(store.requests).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void aKeyFileMayComeFromWindows(Charset charset) throws Exception {
    String text = "\uFEFFAWS_ACCESS_KEY_ID=id # backup\r\nAWS_SECRET_ACCESS_KEY = s\r\n";
    Path file = Files.writeString(dir.resolve("keys"), text, charset);

    assertThat(send("--s3-key-file", "" + file).getFirst("Authorization")).contains("=id/");
  }

  @ParameterizedTest
  @CsvSource({
    "[prod]|aws_access_key_id=id|aws_secret_access_key=s3cret, AWS_PROFILE to one of [prod]",
    "AWS_ACCESS_KEY_ID: id|AWS_SECRET_ACCESS_KEY: s3cret, neither NAME=VALUE",
    "export AWS_ACCESS_KEY_ID=id|export AWS_SECRET_ACCESS_KEY=s3cret, a line NAME=VALUE",
    "AWS_ACCESS_KEY_ID=\"id\"|AWS_SECRET_ACCESS_KEY=\"s3cret\", a quote"
  })
  void aKeyFileOfAnotherFormIsNamedAndNotQuoted(String lines, String expected) throws Exception {
    Path file = Files.writeString(dir.resolve("keys"), lines.replace('|', '\n'));

    assertThatThrownBy(() -> send("--s3-key-file", "" + file))
        .hasMessageContainingAll(file.toString(), expected)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void aMountedSecretHasAFileForEachKey() throws Exception {
    Path secret = Files.createDirectory(dir.resolve("secret"));
    Files.writeString(secret.resolve("AWS_ACCESS_KEY_ID"), "mounted\n");
    assertThatThrownBy(() -> send("--s3-key-file", "" + secret))
        .hasMessageEndingWith("give each a file of its name");

    Files.writeString(secret.resolve("AWS_SECRET_ACCESS_KEY"), "s");

    assertThat(send("--s3-key-file", "" + secret).getFirst("Authorization")).contains("=mounted/");
  }

  @Test
  void aPrivateAuthorityIsTrustedOnlyFromItsFile() throws Exception {
    env.putAll(Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "s"));
    store.close();
    store =
        MockServer.withTls(
            TestCertificates.context(TestCertificates.configs(TestCertificates.node())));
    Path ca = Files.writeString(dir.resolve("ca.pem"), TestCertificates.node().certificatePem());

    assertThatThrownBy(this::send).hasMessageContaining("pass that with --s3-ca-file");
    assertThatThrownBy(() -> send("--s3-ca-file", "" + dir.resolve("jwt")))
        .hasMessageContaining("is not a PEM file");
    assertThat(store.requests).isEmpty();
    assertThat(send("--s3-ca-file", "" + ca)).containsKey("Authorization");
    env.put("AWS_CA_BUNDLE", "" + ca);
    assertThat(send()).containsKey("Authorization");
  }

  @Test
  void staticKeysComeFromTheVariablesOrFromAProfileOfAFile() throws Exception {
    env.putAll(Map.of("AWS_ACCESS_KEY_ID", "variable", "AWS_SECRET_ACCESS_KEY", "s"));
    String file =
        Files.writeString(
                dir.resolve("keys"),
                """
                [default]
                aws_access_key_id = first
                aws_secret_access_key = a=b
                [other]
                AWS_ACCESS_KEY_ID=second
                AWS_SECRET_ACCESS_KEY=c
                """)
            .toString();

    assertThat(send().getFirst("Authorization")).contains("=variable/", "/us-east-1/s3/");
    assertThat(send("--s3-key-file", file).getFirst("Authorization")).contains("=first/");
    env.putAll(Map.of("AWS_PROFILE", "other", "AWS_REGION", "auto"));
    assertThat(send("--s3-key-file", file).getFirst("Authorization"))
        .contains("=second/", "/auto/");
    assertThat(issuer.requests).isEmpty();
  }
}

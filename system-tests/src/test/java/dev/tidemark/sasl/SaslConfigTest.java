package dev.tidemark.sasl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.sasl.ScramArguments;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Invalid SASL configs fail startup with the remedy, and without quoting a password. */
class SaslConfigTest {
  @TempDir Path directory;

  /** In the changes, KEY= removes a key, JAAS is PLAIN's key and MODULE its login module. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sasl.enabled.mechanisms=                        | Kerberos (GSSAPI), is not supported
          sasl.enabled.mechanisms=PLAIN,GSSAPI            | Kerberos (GSSAPI), which is not supported
          sasl.enabled.mechanisms=SCRAM-SHA-1             | unknown mechanism 'SCRAM-SHA-1'
          sasl.enabled.mechanisms=OAUTHBEARER             | set sasl.oauthbearer.jwks.endpoint.url
          sasl.enabled.mechanisms=OAUTHBEARER & sasl.oauthbearer.jwks.endpoint.url=file:/jwks | oauthbearer.allowed.urls
          JAAS=                                           | plain.sasl.jaas.config is missing
          JAAS=MODULE required user_a="s3cret"            | with the semicolon
          JAAS=MODULE required user_a=a s3cret;           | each value in double quotes
          JAAS=MODULE required username=a password=s3cret;| names no user
          sasl.jaas.config=MODULE required user_a=s3cret; | needs the prefixes
          delegation.token.secret.key=s3cret              | Delegation tokens are not supported
          connections.max.reauth.ms=1h                    | connections.max.reauth.ms
          sasl.server.max.receive.size=0                  | must be at least 1
          CLUSTER                                         | sasl.mechanism.inter.broker.protocol for listener SASL_PLAINTEXT is not set
          CLUSTER & sasl.mechanism.inter.broker.protocol=PLAIN         | needs the options username and password
          CLUSTER & sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256 | not in sasl.enabled.mechanisms
          """)
  void anInvalidConfigFailsStartup(String changes, String message) {
    Map<String, String> configs = SaslNode.configs(directory);
    configs.put("sasl.enabled.mechanisms", "PLAIN");
    String spelled =
        changes
            .replace("JAAS", "listener.name.sasl_plaintext.plain.sasl.jaas.config")
            .replace("MODULE", "org.apache.kafka.common.security.plain.PlainLoginModule")
            .replace(
                "CLUSTER",
                "listeners=SASL_PLAINTEXT://127.0.0.1:0,C://127.0.0.1:0 & controller.listener.names=C"
                    + " & listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,C:PLAINTEXT");
    for (String change : spelled.split(" & ", -1)) {
      String[] pair = change.split("=", 2);
      configs.compute(pair[0], (key, before) -> pair[1].isEmpty() ? null : pair[1]);
    }
    assertRejected(configs, message);
  }

  private static void assertRejected(Map<String, String> configs, String message) {
    assertThatThrownBy(() -> BrokerProcess.start(configs, true).stop())
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("s3cret")
        .hasNoCause();
  }

  @Test
  @Tag("slow") // the library retries for three seconds
  @Tag("security")
  void anUnreadableJwksFailsStartup() throws Exception {
    try (IdentityProvider provider = new IdentityProvider(directory)) {
      Map<String, String> configs = SaslNode.configs(directory);
      configs.putAll(provider.brokerConfigs());
      provider.stopServing();

      assertRejected(configs, "OAUTHBEARER cannot be set up for listener SASL_PLAINTEXT");
    }
  }

  @Test
  void scramToControllersIsRejectedBecauseItCannotBootstrap() {
    assertRejected(
        Map.of(
            "process.roles", "controller",
            "log.dirs", directory.toString(),
            "listeners", "C://127.0.0.1:0",
            "controller.listener.names", "C",
            "listener.security.protocol.map", "C:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms", "SCRAM-SHA-256",
            "sasl.mechanism.controller.protocol", "SCRAM-SHA-256"),
        "Use PLAIN, OAUTHBEARER or mutual TLS");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PLAIN=[name=a,password=s3cret]",
        "SCRAM-SHA-256=name=a,password=s3cret",
        "SCRAM-SHA-256=[password=s3cret]",
        "SCRAM-SHA-256=[name=a]",
        "SCRAM-SHA-256=[name=a,password=with,s3cret]",
        "SCRAM-SHA-256=[name=a,name=b,password=s3cret]",
        "SCRAM-SHA-256=[name=a,saltedpassword=s3cret]",
        "SCRAM-SHA-256=[name=a,password=s3cret,iterations=10]",
        "SCRAM-SHA-256=[name=a,password=b,iterations=s3cret]"
      })
  void aMalformedFirstUserFormatsNothing(String argument) throws Exception {
    CommandUnderTest format = format(argument);

    assertThat(format.exitCode()).isNotZero();
    assertThat(format.err()).contains("--add-scram number 1").doesNotContain("s3cret");
    assertThat(directory.resolve("data/meta.properties")).doesNotExist();
  }

  @Test
  void aLineEndFromASecretsFileIsNamed() {
    assertThatThrownBy(
            () -> ScramArguments.parse(List.of("SCRAM-SHA-256=[name=a,password=s3cret\n]")))
        .hasMessageContaining("line break")
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void formattingAgainSaysThatItAddsNoUser() throws Exception {
    String user = SaslNode.SCRAM_USERS.get(0);

    assertThat(format(user).requireSuccess().out()).doesNotContain("not applied");
    assertThat(format(user).requireSuccess().out()).contains("not applied", "tidemark user set");
  }

  private CommandUnderTest format(String user) throws Exception {
    Path file = directory.resolve("server.properties");
    Files.writeString(file, "log.dirs=" + directory.resolve("data"));
    return CommandUnderTest.run(
        InputStream.nullInputStream(), "format", "--config", file.toString(), "--add-scram", user);
  }

  @Test
  void aSaltedPasswordGivesTheSameRecordAsItsPassword() throws Exception {
    byte[] salted =
        new ScramFormatter(ScramMechanism.SCRAM_SHA_512).saltedPassword("a,b=c", new byte[3], 4096);
    String fields = "SCRAM-SHA-512=[name=a,salt=AAAA,%s=\"%s\"]";

    assertThat(ScramArguments.parse(List.of(fields.formatted("password", "a,b=c"))))
        .isEqualTo(
            ScramArguments.parse(
                List.of(
                    fields.formatted(
                        "saltedpassword", Base64.getEncoder().encodeToString(salted)))));
  }
}

package dev.tidemark.server.sasl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JaasConfigsTest {
  private static final String LOGIN = ListenerSaslConfig.loginModule("PLAIN") + " required";

  @TempDir Path directory;

  @AfterEach
  void forgetTheFile() {
    System.clearProperty(JaasConfigs.FILE_PROPERTY);
    Configuration.setConfiguration(null);
  }

  private static JaasContext load(String key, String value) {
    BrokerConfig config =
        BrokerConfig.parse(Map.of("listeners", "SASL_PLAINTEXT://:0", key, value));
    return new ListenerSaslConfig("SASL_PLAINTEXT", config.security()).jaas("PLAIN");
  }

  private static JaasContext load(Path file) {
    System.setProperty(JaasConfigs.FILE_PROPERTY, file.toString());
    Configuration.setConfiguration(null);
    return load("sasl.enabled.mechanisms", "PLAIN");
  }

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("jaas.conf"), text);
  }

  @Test
  void aFileMayHaveWindowsLineEndings() throws IOException {
    JaasContext jaas = load(file("KafkaServer {\r\n" + LOGIN + " user_a=\"b\";\r\n};"));

    assertThat(jaas.configurationEntries().get(0).getOptions()).isEqualTo(Map.of("user_a", "b"));
  }

  @Test
  void aMissingFileIsNamed() {
    assertThatThrownBy(() -> load(directory.resolve("gone")))
        .hasMessageContainingAll("gone", "cannot read");
  }

  @ParameterizedTest
  @CsvSource({
    "KafkaServer, user_a=\"s3cret\", };, line 4",
    "\uFEFFKafkaServer, user_a=\"s3cret\";, };, without a byte order mark",
    "KafkaServer, user_a=two s3cret;, };, line 3",
    "KafkaServer, user_a=\"${env:s3cret}\";, };, is invalid",
    "KafkaServer, ; com.sun.security.auth.module.JndiLoginModule required;, };, login.modules",
    "Kafka, user_a=\"s3cret\";, };, an entry KafkaServer"
  })
  void anErrorInTheFileIsLocatedAndNotQuoted(
      String entry, String options, String end, String expected) throws IOException {
    Path file = file(entry + " {\n" + LOGIN + "\n" + options + "\n" + end);

    assertThatThrownBy(() -> load(file))
        .hasMessageContainingAll(file.toString(), expected)
        .hasMessageNotContaining("s3cret");
  }

  @ParameterizedTest
  @CsvSource({
    "LOGIN user_a=\"s3cret\", semicolon",
    "LOGIN user_a=two s3cret;, double quotes",
    "some.Module user_a=\"s3cret\";, required",
    "com.sun.security.auth.module.JndiLoginModule Required a-b=\"s3cret\";, login.modules"
  })
  void anErrorInTheKeyIsNamedAndNotQuoted(String value, String expected) {
    String key = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

    assertThatThrownBy(() -> load(key, value.replace("LOGIN", LOGIN)))
        .hasMessageContainingAll(key, expected)
        .hasMessageNotContaining("s3cret");
  }
}

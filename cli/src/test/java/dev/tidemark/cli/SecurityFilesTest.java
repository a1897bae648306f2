package dev.tidemark.cli;

import static dev.tidemark.server.tls.TestCertificates.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Common errors in users' TLS and SASL files. */
class SecurityFilesTest {
  private static final String NO_BROKER = "127.0.0.1:1";

  @TempDir Path directory;

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("file"), text);
  }

  private CommandUnderTest listTopics(String configs) throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      return CommandUnderTest.against(
          "127.0.0.1:" + listener.getLocalPort(),
          "",
          "topic list --command-config " + file(configs));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pem", "JKS"})
  void aPemKeyStoreWithAnotherTypeIsNotOnlyBlamedOnItsPassword(String type) throws IOException {
    Map<String, String> configs =
        Map.of(
            "listeners",
            "SSL://127.0.0.1:0",
            "log.dirs",
            directory.resolve("data").toString(),
            "ssl.keystore.type",
            type,
            "ssl.keystore.location",
            file(node().keyStorePem()).toString());

    assertThatThrownBy(() -> BrokerProcess.start(configs, true))
        .hasMessageContaining("set ssl.keystore.type=PEM");
  }

  @Test
  void aQuotedValueIsNotBlamedOnTheKeyStore() throws IOException {
    CommandUnderTest command = listTopics("security.protocol=\"SASL_SSL\"");

    command.requireRejected(1, "\"SASL_SSL\"", "security.protocol");
    assertThat(command.err()).doesNotContain("keystore");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"password=two s3cret;", "password=\"s3cret\"", "\n  password=\"s3cret\";"})
  void aMalformedJaasLineIsNamedAndNotQuoted(String rest) throws IOException {
    CommandUnderTest command =
        listTopics(
            "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=alice "
                + rest);

    command.requireRejected(1, "sasl.jaas.config", "semicolon");
    assertThat(command.err()).doesNotContain("s3cret", "ssl.");
  }

  @Test
  void aSpaceAfterAPasswordIsReported() throws IOException {
    String command = "user set alice --password-file " + file("s3cret \r\n");

    assertThat(CommandUnderTest.against(NO_BROKER, "", command).err()).contains("whitespace");
  }
}

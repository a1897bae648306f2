package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How commands handle placeholders and errors in their files and arguments. */
class ConfigMistakesTest {
  private static final String PROVIDER =
      """
      config.providers=dir
      config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
      """;

  @TempDir Path directory;

  private Path file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  private String secret(String name, String value) throws IOException {
    return "${dir:" + directory + ":" + file(name, value).getFileName() + "}";
  }

  private CommandUnderTest format(String configs, String... more) throws IOException {
    Path file = file("server.properties", "log.dirs=" + directory + "/data\n" + configs);
    List<String> args = new ArrayList<>(List.of("format", "--config", file.toString()));
    args.addAll(List.of(more));
    return CommandUnderTest.run(InputStream.nullInputStream(), args.toArray(String[]::new));
  }

  @Test
  void formatResolvesPlaceholders() throws IOException {
    format(PROVIDER + "node.id=" + secret("id", "7\n")).requireSuccess();

    assertThat(directory.resolve("data/meta.properties")).content().contains("node.id=7");
  }

  @Test
  void anErrorNamesTheLineAndThePlaceholderButNotItsValue() throws IOException {
    String placeholder = secret("password", "s3cret");
    CommandUnderTest command = format(PROVIDER + "num.partitions=" + placeholder);

    command.requireRejected(1, "num.partitions", placeholder, "server.properties, line 4");
    assertThat(command.err()).doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"${dir:.:ann}", "${env:ANN}", "${ANN}"})
  void anUnresolvedPlaceholderIsNotUsedAsAPassword(String placeholder) throws IOException {
    format(
            PROVIDER
                + "listeners=SASL_PLAINTEXT://127.0.0.1:0\nlistener.name.sasl_plaintext.plain.sasl.jaas.config=M required \\\n user_ann=\"%s\";"
                    .formatted(placeholder))
        .requireRejected(1, "placeholder", "line 5");
    format(PROVIDER, "--add-scram", "SCRAM-SHA-256=[name=ann,password=" + placeholder + "]")
        .requireRejected(1, "placeholder", "--add-scram");
  }

  @Test
  void strayWordsOfAPasswordAreNotPrinted() throws IOException {
    Path arguments =
        file("arguments", "--add-scram SCRAM-SHA-256=[name=a,password=correct horse -battery]");
    CommandUnderTest command = format("", "@" + arguments);

    command.requireRejected(2, "quotes");
    assertThat(command.err()).doesNotContain("correct", "horse", "battery");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAINTEXT://%s", "%s,", " SASL_SSL://%s , "})
  void addressesAreReadAsByKafkasTools(String form) throws IOException {
    String address;
    try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + closed.getLocalPort();
    }
    Path client =
        file("client", PROVIDER + "bootstrap.servers=" + secret("b", form.formatted(address)));

    for (String option : List.of("-b=" + form.formatted(address), "--command-config=" + client)) {
      CommandUnderTest.run(InputStream.nullInputStream(), "topic", "list", option)
          .requireRejected(1, "no broker responds at " + address + " (");
    }
  }

  @Test
  void aLoginWithoutAMechanismSaysWhichKeyIsMissing() throws IOException {
    Path client =
        file(
            "client",
            "security.protocol=SASL_SSL\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"b\";");
    try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      CommandUnderTest.against(
              "127.0.0.1:" + listener.getLocalPort(), "", "topic list --command-config " + client)
          .requireRejected(1, "sasl.mechanism is not set");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"CLUSTER", "<id>", "$CLUSTER_ID"})
  void aPlaceholderIsNotUsedAsTheClusterId(String id) throws IOException {
    format("", "--cluster-id", id).requireRejected(1, "placeholder", "random-uuid");
    assertThat(directory.resolve("data/meta.properties")).doesNotExist();
  }
}

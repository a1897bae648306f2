package dev.tidemark.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.cli.common.ExitCodes;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerCheckTest {
  @TempDir Path directory;

  private static CommandUnderTest check(Path file, String... options) {
    Stream<String> words = Stream.of("server", "--check", "--config", file.toString());
    return CommandUnderTest.run(
        InputStream.nullInputStream(),
        Stream.concat(words, Stream.of(options)).toArray(String[]::new));
  }

  @Test
  void itChangesNothingAndWorksBesideTheRunningNode() throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 1)) {
      nodes.config(1).put("log.retention.hour", "1");

      assertThat(check(nodes.configFile(1)).requireSuccess().err()).contains("log.retention.hour");
      assertThat(check(nodes.configFile(1), "--require-formatted").err())
          .contains("is not formatted");
      assertThat(nodes.logDir(1)).doesNotExist();

      nodes.config(1).remove("log.retention.hour");
      nodes.start(1);
      check(nodes.configFile(1)).requireSuccess();
      assertThat(
              check(
                      nodes.configFile(1),
                      "--override",
                      "node.id=77",
                      "--override",
                      "process.roles=broker",
                      "--override",
                      "listeners=PLAINTEXT://127.0.0.1:0")
                  .err())
          .contains("belongs to node 1");
      Files.writeString(
          nodes.logDir(1).resolve("__cluster_metadata-0/tidemark-excluded"), "this disk is a copy");
      check(nodes.configFile(1)).requireRejected(ExitCodes.PERMANENT, "this disk is a copy");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          log.retention.hours=7d                                                      | 78 | log.retention.hours
          listeners=SSL://:0;ssl.keystore.location=/nonexistent/node.p12              | 1  | node.p12
          listeners=SASL_PLAINTEXT://:0;sasl.enabled.mechanisms=PLAIN                 | 1  | sasl.jaas.config
          config.providers=f;config.providers.f.class=FILE;num.partitions=${f:/nonexistent:a} | 1 | /nonexistent
          """)
  void onlyWhatNoRestartRepairsIsPermanent(String lines, int exitCode, String message)
      throws Exception {
    String text =
        lines
            .replace(';', '\n')
            .replace("FILE", "org.apache.kafka.common.config.provider.FileConfigProvider");
    Path file =
        Files.writeString(directory.resolve("server.properties"), text + "\nlog.dirs=/nonexistent");

    CommandUnderTest result = check(file);

    assertThat(result.err()).contains(message);
    assertThat(result.exitCode()).isEqualTo(exitCode);
  }
}

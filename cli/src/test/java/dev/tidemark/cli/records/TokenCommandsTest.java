package dev.tidemark.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.client.Token;
import dev.tidemark.server.node.BrokerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("commands")
class TokenCommandsTest {
  @TempDir static Path directory;
  private static BrokerProcess broker;

  @BeforeAll
  static void start() throws Exception {
    broker =
        BrokerProcess.start(
            Map.of("listeners", "PLAINTEXT://127.0.0.1:0", "log.dirs", directory.toString()), true);
  }

  @AfterAll
  static void stop() throws Exception {
    broker.stop();
  }

  private static CommandUnderTest run(String input, String command) {
    return CommandUnderTest.against("127.0.0.1:" + broker.port(), input, command);
  }

  @Test
  void everyLevelReadsToTheEndAndStatesItsPosition() {
    String printed = run("a\nb\n", "produce levels --print-token").requireSuccess().out();
    List<Token> tokens = printed.lines().map(Token::parse).toList();
    assertThat(tokens).extracting(Token::offset).containsExactly(0L, 1L);

    Map.of(
            "--consistency eventual",
            "unknown",
            "--token " + printed,
            "",
            "--max-staleness 1s",
            "0 ms",
            "--consistency linearizable",
            "0 ms")
        .forEach((level, staleness) -> {
          CommandUnderTest read = run("", "consume levels " + level).requireSuccess();
          assertThat(read.out()).isEqualTo("a\nb\n");
          assertThat(read.err())
              .contains("levels-0: position 2, staleness " + staleness, "token " + tokens.get(1));
        });
    assertThat(run("", "consume levels --consistency eventual --max-messages 1").out())
        .isEqualTo("a\n");
    run("c", "produce other").requireSuccess();
    run("", "consume other --token " + tokens.get(0)).requireRejected(1, "TOPIC_REPLACED");
  }

  @Test
  void aReadSpansPagesAndPartitions() {
    run("", "topic create large --partitions 2").requireSuccess();
    String tokens =
        run(("x".repeat(10_000) + "\n").repeat(600), "produce large --print-token")
            .requireSuccess()
            .out();
    assertThat(run("", "consume large --token " + tokens).requireSuccess().out()).hasLineCount(600);
  }

  @Test
  void eachClaimOutranksTheLast() {
    Token first = Token.parse(run("", "fence acquire db").requireSuccess().out().strip());
    assertThat(first.offset()).isZero();
    assertThat(run("", "fence acquire db --format json").out())
        .contains("\"offset\" : 1", first.topicId().toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          produce t --print-token --acks 0 | 2 | needs an acknowledgment
          consume t --consistency strong | 2 | not one of eventual
          consume t --consistency session | 2 | needs --token
          consume t --consistency bounded | 2 | needs --max-staleness
          consume t --consistency eventual --max-staleness 1s | 2 | applies to --consistency bounded
          consume t --max-staleness 5 | 2 | a number and a unit
          consume t --token abc | 2 | Invalid token
          consume t --token= | 2 | token
          consume t --consistency linearizable --group g | 2 | tidemark.read.max.staleness.ms
          consume t --consistency linearizable | 1 | does not exist
          """)
  void errorsAreExplained(String command, int exitCode, String message) {
    run("", command).requireRejected(exitCode, message);
  }
}

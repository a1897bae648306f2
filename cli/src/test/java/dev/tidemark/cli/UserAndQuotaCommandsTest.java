package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.sasl.SaslNode;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UserAndQuotaCommandsTest {
  @TempDir static Path directory;
  private static BrokerProcess node;
  private static int saslPort;

  @BeforeAll
  static void start() throws Exception {
    saslPort = FreePorts.take(1).get(0);
    node =
        BrokerProcess.start(
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:" + saslPort,
                "sasl.enabled.mechanisms",
                "SCRAM-SHA-256,SCRAM-SHA-512",
                "log.dirs",
                directory.resolve("data").toString()),
            true);
  }

  @AfterAll
  static void stop() throws Exception {
    node.stop();
  }

  private static CommandUnderTest run(String input, String command) {
    return CommandUnderTest.against("127.0.0.1:" + node.port(), input, command);
  }

  private static void logIn(String mechanism, String password) throws Exception {
    try (Admin admin = Admin.create(SaslNode.client(saslPort, mechanism, "bob", password))) {
      assertThat(admin.describeCluster().nodes().get()).hasSize(1);
    }
  }

  @Test
  void aUserIsCreatedListedAndDeleted() throws Exception {
    Path file = Files.writeString(directory.resolve("password"), "\uFEFFfrom a file\r\n");
    run("two words\n", "user set bob").requireSuccess();
    run("", "user set bob --mechanism scram-sha-512 --iterations 5000 --password-file " + file)
        .requireSuccess();

    logIn("SCRAM-SHA-256", "two words");
    logIn("SCRAM-SHA-512", "from a file");
    assertThat(run("", "user list").out())
        .isEqualTo(
            """
            USER  MECHANISM      ITERATIONS
            bob   SCRAM-SHA-256  4096
            bob   SCRAM-SHA-512  5000
            """);

    run("", "user delete bob --mechanism SCRAM-SHA-256").requireSuccess();
    assertThat(run("", "user list --format json").json().findValuesAsText("mechanism"))
        .containsExactly("SCRAM-SHA-512");
    run("", "user delete bob").requireSuccess();
    run("", "user delete bob").requireRejected(ExitCodes.FAILURE, "bob has no such credential");
  }

  @Test
  void quotasAreSetListedAndRemoved() throws Exception {
    run("", "quota set --user bob producer_byte_rate=10000000 request_percentage=12.5")
        .requireSuccess();
    run("", "quota set --default-user --client-id app consumer_byte_rate=5").requireSuccess();
    assertThat(run("", "quota list").out())
        .isEqualTo(
            """
            USER       CLIENT-ID  QUOTA               VALUE
            <default>  app        consumer_byte_rate  5
            bob        -          producer_byte_rate  10000000
            bob        -          request_percentage  12.5
            """);

    run("", "quota unset --user bob").requireSuccess();
    assertThat(run("", "quota list --format json").json().toString())
        .isEqualTo(
            "[{\"entity\":{\"client-id\":\"app\",\"user\":null},\"quotas\":{\"consumer_byte_rate\":5.0}}]");
    run("", "quota set --user bob producer_byte_rate=0")
        .requireRejected(ExitCodes.FAILURE, "must be greater than 0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          user set bob                                 | the password is empty
          user set User:bob                            | without the prefix
          user set bob --mechanism PLAIN               | server.properties
          user set bob --iterations 1                  | 4096 to 16384
          quota set producer_byte_rate=1               | an entity is missing
          quota set --user bob producer_byte_rate=1MB  | without a unit
          quota set --user bob producer_byte_rate      | =NUMBER
          quota unset --user bob produce_rate          | is not a quota
          quota unset --user bob --default-user        | not both
          """)
  void anInvalidArgumentIsReported(String command, String message) {
    run("", command).requireRejected(ExitCodes.USAGE, message);
  }
}

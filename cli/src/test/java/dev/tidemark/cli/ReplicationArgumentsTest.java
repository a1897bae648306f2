package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The parts of the replication commands that need no cluster. */
class ReplicationArgumentsTest {
  private static CommandUnderTest run(String line) {
    // The invalid address fails any command that tries to connect.
    return CommandUnderTest.against("none", "", line);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --apply-rate 50 --outage 600s | 400 s
          --apply-rate 25MB/s --outage 10m | 2,400 s
          --apply-rate 20000000B --backlog 12GB | never
          --apply-rate 20MiB/s --backlog 12000 | 12,351.8 s
          """)
  void catchUpFromGivenRates(String arguments, String time) {
    assertThat(run("catch-up --write-rate 20 " + arguments).requireSuccess().out())
        .contains(" 12,000 MB ", " " + time + " ");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          catch-up --write-rate 20 | needs --apply-rate
          catch-up --apply-rate 100Mbit | in bytes
          contract --require durability | durability=N
          failover | either --broker
          failover --partition orders | such as orders-0
          failover --broker 1 --unclean | needs --partition
          rehearse --html no/such/directory.html | cannot be written
          """)
  void invalidArgumentsAreRejectedBeforeConnecting(String line, String message) {
    run(line).requireRejected(2, message);
  }
}

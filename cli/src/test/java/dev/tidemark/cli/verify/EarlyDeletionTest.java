package dev.tidemark.cli.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlyDeletionTest {
  private static final long HOUR_MS = 3_600_000;

  /**
   * The leader has one record of each of the last ten hours. The follower has 500 bytes, from
   * offset 5 on.
   */
  @ParameterizedTest
  @CsvSource({
    "delete,168,-1,0",
    "delete,-1,501,0",
    "delete,7,-1,4",
    "delete,6,-1,-1",
    "delete,168,500,-1",
    "compact,168,-1,-1"
  })
  void onlyRecordsThatRetentionKeepsAreMissing(
      String policy, long hours, String bytes, long expected) throws IOException {
    var configs =
        Map.of(
            "cleanup.policy",
            policy,
            "retention.ms",
            String.valueOf(Math.max(-1, hours * HOUR_MS)),
            "retention.bytes",
            bytes);

    OptionalLong missing =
        EarlyDeletion.firstMissing(
            configs, 5, 500, 10 * HOUR_MS, ms -> (ms + HOUR_MS - 1) / HOUR_MS);

    assertThat(missing.orElse(-1)).isEqualTo(expected);
  }
}

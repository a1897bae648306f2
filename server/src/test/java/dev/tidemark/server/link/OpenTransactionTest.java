package dev.tidemark.server.link;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OpenTransactionTest {
  @ParameterizedTest
  @CsvSource({
    "UNCOMMITTED, 3600, 3600, HARMLESS",
    "ENDED, 1, 1, HARMLESS",
    "ENDED, 30, 30, HANGING",
    "MARKER_DUE, 4, 4, AWAITED",
    "MARKER_DUE, 3600, 3600, OVERDUE",
    "NONE, 29, 3600, AWAITED",
    "NONE, 30, 30, DOUBTFUL",
    "NONE, 30, 960, HANGING",
    "NONE, 960, 0, HANGING"
  })
  void ageReleasesOffsetsOnlyIfTheSourceRevealsNothing(
      OpenTransaction.Evidence evidence,
      long observedSeconds,
      long ageSeconds,
      OpenTransaction.Verdict verdict) {
    var transaction = new OpenTransaction(new TopicPartition("t", 0), 3, evidence);
    assertThat(transaction.verdict(observedSeconds * 1000, ageSeconds * 1000)).isEqualTo(verdict);
  }
}

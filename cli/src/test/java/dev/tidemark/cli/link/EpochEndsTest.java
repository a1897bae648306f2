package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.epoch.EpochEnd;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochEndsTest {
  private static final TopicPartition KEY = new TopicPartition("t", 0);

  /** A log whose digits are its records' leader epochs. */
  private static EpochEnds.Lookup log(String records) {
    return epochs -> {
      int end = (int) records.chars().filter(digit -> digit - '0' <= epochs.get(KEY)).count();
      int epoch = end == 0 ? epochs.get(KEY) : records.charAt(end - 1) - '0';
      return Map.of(KEY, new EpochEnd(epoch, end));
    };
  }

  @ParameterizedTest
  @CsvSource({"000, 000, 3", "000, 00011, 3", "000, 011, 1", "0022, 0113, 1", "22, 13, 0"})
  void theCommonRecordsEndWhereTheEpochsDiffer(String copied, String source, long expected)
      throws IOException {
    var own = log(copied).ends(Map.of(KEY, 9));

    assertThat(EpochEnds.common(own, log(source), log(copied))).containsEntry(KEY, expected);
  }
}

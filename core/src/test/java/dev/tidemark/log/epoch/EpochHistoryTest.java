package dev.tidemark.log.epoch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.PartitionData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EpochHistoryTest {
  private static EpochHistory history(String epochs, long highWatermark, long endOffset) {
    return new EpochHistory(
        20,
        highWatermark,
        endOffset,
        Pattern.compile("([0-9]+)@([0-9]+)")
            .matcher(epochs)
            .results()
            .map(
                one -> new EpochStart(Integer.parseInt(one.group(1)), Long.parseLong(one.group(2))))
            .toList());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a clean election, 0@0 2@50 3@100, 120, 100",
    "all was deleted since, 3@110, 120, 100",
    "an emptied mirror, none, 120, 100",
    "a shorter log, 0@0 2@50, 70, 70",
    "a replaced tail, 0@0 2@50 3@70, 120, 70",
    "a replaced epoch, 0@0 3@40, 120, 40",
    "a longer earlier epoch, 0@0 3@110, 120, 50",
    "an epoch in between, 0@0 1@30 3@110, 120, 30",
    "replaced and partly deleted, 3@80, 120, 80"
  })
  void logsDivergeWhereTheirLastCommonEpochEnds(
      String name, String epochs, long endOffset, long expected) {
    assertThat(history("0@0 2@50", 100, 100).divergenceFrom(history(epochs, 0, endOffset)))
        .as(name)
        .isEqualTo(expected);
  }

  @Test
  void onlyTheLastCommittedEpochsAreStored() {
    EpochHistory all = history("0@0 1@1 2@2 3@3 4@4 5@5 6@6 7@7 8@8 9@9", 9, 12);

    assertThat(EpochHistory.in(all.committed().addTo(new PartitionData())))
        .isEqualTo(history("1@1 2@2 3@3 4@4 5@5 6@6 7@7 8@8", 9, 9));
  }
}

package dev.tidemark.server.survey;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class OffsetTargetTest {
  private final OffsetTarget tenToTwenty = new OffsetTarget(new TopicPartition("t", 0), 20, 10, 20);

  @Test
  void aTimeWithoutARecordUpToTheEndStandsForTheEnd() {
    assertThat(tenToTwenty.atTime(12).offset()).isEqualTo(12);
    assertThat(tenToTwenty.atTime(-1).offset()).isEqualTo(20);
    assertThat(tenToTwenty.atTime(23).offset()).isEqualTo(20);
  }

  @Test
  void onlyOffsetsThatTheLogStillHasCountAsSkipped() {
    assertThat(tenToTwenty.skippedFrom(15L)).isEqualTo(5);
    assertThat(tenToTwenty.skippedFrom(3L)).isEqualTo(10);
    assertThat(tenToTwenty.skippedFrom(null)).isEqualTo(10);
    assertThat(tenToTwenty.at(99).skippedFrom(15L)).isEqualTo(5);
    assertThat(tenToTwenty.at(12).skippedFrom(15L)).isZero();
  }
}

package dev.tidemark.api.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.MarkerFields;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class MarkerSequencesTest {
  private final MarkerSequences sequences = new MarkerSequences();

  private boolean admit(long brokerEpoch, long sequence, int... partitions) {
    return sequences.admit(
        new MarkerFields.Sender(1, brokerEpoch, sequence),
        IntStream.of(partitions).mapToObj(index -> new TopicPartition("t", index)).toList());
  }

  @Test
  void onlyARequestForTheSamePartitionOvertakesAnother() {
    assertThat(admit(1, 5, 0, 0)).isTrue();

    assertThat(admit(1, 5, 0)).isFalse();
    assertThat(admit(1, 4, 1, 0)).isFalse();
    assertThat(admit(1, 3, 1)).isTrue();
    assertThat(admit(2, 1, 0)).isTrue();
  }

  @Test
  void aLateRequestIsRejectedAlsoOnceItsPartitionIsForgotten() {
    assertThat(admit(1, 5, 0)).isTrue();
    assertThat(admit(1, 7, IntStream.rangeClosed(1, MarkerSequences.MAX_PARTITIONS).toArray()))
        .isTrue();

    assertThat(admit(1, 4, 0)).isFalse();
    assertThat(admit(1, 6, 0)).isTrue();
  }
}

package dev.tidemark.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class SilentReplicaWarningTest {
  @Test
  void onlyReplicasThatCouldConfirmEachOtherAreNamed() {
    TopicPartition partition = new TopicPartition("t", 0);

    assertThat(SilentReplicaWarning.of(partition, List.of(1, 2, 3), List.of(3, 4)).orElseThrow())
        .contains("t-0 on brokers [1, 2]");
    assertThat(SilentReplicaWarning.of(partition, List.of(1, 2, 3), List.of(2, 3))).isEmpty();
  }
}

package dev.tidemark.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.cleaner.CleanerBounds;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LogCleanerConfigTest {
  @Test
  void buffersAreCappedByTheHeap() {
    LogCleanerConfig configured =
        LogCleanerConfig.of(
            BrokerConfig.parse(
                Map.of(
                    "log.cleaner.dedupe.buffer.size",
                    "536870912",
                    "log.cleaner.io.buffer.size",
                    "536870912")));

    assertThat(configured.cappedBy(new HeapBudget(512 << 20)).bounds())
        .isEqualTo(new CleanerBounds(128 << 20, 0.9, 8 << 20));
    assertThat(configured.cappedBy(HeapBudget.UNLIMITED)).isEqualTo(configured);
  }

  @Test
  void concurrentPassesDivideTheBuffersThatAreLarge() {
    assertThat(new CleanerBounds(128 << 20, 0.9, 1 << 19).dividedAmong(4))
        .isEqualTo(new CleanerBounds(32 << 20, 0.9, 1 << 19));
  }

  @Test
  void zeroThreadsDoNotStopCompaction() {
    var values = BrokerConfig.parse(Map.of("log.cleaner.threads", "0"));

    assertThat(LogCleanerConfig.of(values).threads()).isEqualTo(1);
  }
}

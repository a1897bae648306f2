package dev.tidemark.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class SkippedOffsetsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  private final MockConsumer<byte[], byte[]> consumer = new MockConsumer<>("none");
  private final SkippedOffsets skipped = new SkippedOffsets(consumer);

  private long positionAfter(OffsetOutOfRangeException failure) {
    consumer.assign(List.of(PARTITION));
    consumer.updateBeginningOffsets(Map.of(PARTITION, 30L));
    consumer.setPollException(failure);
    assertThat(skipped.poll(Duration.ZERO)).isEmpty();
    return consumer.position(PARTITION);
  }

  @Test
  void aReadContinuesAfterDeletedRecordsAndIsIncomplete() {
    assertThat(positionAfter(new OffsetOutOfRangeException(Map.of(PARTITION, 5L)))).isEqualTo(30);
    assertThat(skipped.hasSkipped()).isTrue();
  }

  @Test
  void aReadContinuesWhereATruncatedLogDiverges() {
    var truncated =
        new LogTruncationException(
            Map.of(PARTITION, 50L), Map.of(PARTITION, new OffsetAndMetadata(40)));

    assertThat(positionAfter(truncated)).isEqualTo(40);
    assertThat(skipped.hasSkipped()).isFalse();
  }
}

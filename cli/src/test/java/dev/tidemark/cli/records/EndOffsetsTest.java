package dev.tidemark.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class EndOffsetsTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  private OptionalLong lag = OptionalLong.empty();

  @Test
  void withoutALatestOffsetTheReadEndsAtTheHighWatermarkOfTheFirstFetch() {
    var consumer =
        new MockConsumer<byte[], byte[]>("none") {
          @Override
          public synchronized Map<TopicPartition, Long> endOffsets(
              Collection<TopicPartition> partitions) {
            throw new TimeoutException();
          }

          @Override
          public OptionalLong currentLag(TopicPartition partition) {
            return lag;
          }
        };
    consumer.assign(List.of(PARTITION));
    consumer.updateBeginningOffsets(Map.of(PARTITION, 0L));
    consumer.seek(PARTITION, 0);

    EndOffsets ends = EndOffsets.ofAssignment(consumer);
    assertThat(ends.areReached()).isFalse();
    consumer.seek(PARTITION, 4);
    lag = OptionalLong.of(6);
    assertThat(ends.areReached()).isFalse();
    consumer.seek(PARTITION, 10);
    assertThat(ends.areReached()).isTrue();
  }
}

package dev.tidemark.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.client.ReadResult;
import dev.tidemark.client.Token;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Where a read with a consistency level ends, while the log grows and is compacted. */
class ConsistentReadTest {
  private static ReadResult page(long offset, long highWatermark) {
    return new ReadResult(
        List.of(new ConsumerRecord<>("events", 0, offset, new byte[0], new byte[0])),
        offset + 1,
        highWatermark,
        new Token(new Uuid(1, 2), 0, offset, 0),
        Optional.empty(),
        false);
  }

  private static List<Long> printed(ReadResult... pages) throws IOException {
    Iterator<ReadResult> next = List.of(pages).iterator();
    List<Long> offsets = new ArrayList<>();
    ConsistentRead.read(
        new TopicPartition("events", 0),
        offset -> next.next(),
        Long.MAX_VALUE,
        record -> offsets.add(record.offset()));
    return offsets;
  }

  @Test
  void aReadWithoutGapsEndsAtItsFirstHighWatermark() throws IOException {
    assertThat(printed(page(0, 2), page(1, 9), page(2, 9))).containsExactly(0L, 1L);
  }

  @Test
  void aGapMovesTheEndToTheHighWatermarkOfItsPage() throws IOException {
    assertThat(printed(page(0, 3), page(2, 4), page(3, 9), page(4, 9))).containsExactly(0L, 2L, 3L);
  }
}

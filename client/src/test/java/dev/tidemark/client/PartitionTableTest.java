package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

/** A table that reads scripted pages of one record each, while the log is compacted. */
class PartitionTableTest {
  private static final Uuid TOPIC = new Uuid(1, 2);

  private final ArrayDeque<PartitionReader.Served> pages = new ArrayDeque<>();
  private final PartitionTable table =
      new PartitionTable(new TopicPartition("view", 0), this::nextPage, Duration.ofDays(1));

  private PartitionReader.Served nextPage(PartitionReader.Read read) {
    if (pages.isEmpty()) {
      throw read.deadline().expired("a page");
    }
    return pages.remove();
  }

  private void page(long offset, String key, String value, long highWatermark) {
    var records =
        List.of(
            new ConsumerRecord<>("view", 0, offset, key.getBytes(UTF_8), value.getBytes(UTF_8)));
    Token last = new Token(TOPIC, 0, offset, 0);
    pages.add(
        new PartitionReader.Served(
            new Page(records, offset + 1, highWatermark, last),
            new ReadResult(records, offset + 1, highWatermark, last, Optional.empty(), false)));
  }

  private Optional<String> get(String key, long readPoint) {
    return table
        .get(
            key.getBytes(UTF_8),
            List.of(),
            new ReadPoint(TOPIC, 0, readPoint, readPoint, Moment.now()),
            Deadline.after(Duration.ofMinutes(1)))
        .value()
        .map(bytes -> new String(bytes, UTF_8));
  }

  @Test
  void aLoadContinuesToTheRecordThatReplacedOneItMissed() {
    page(0, "a", "1", 3);
    page(2, "b", "1", 4);
    page(3, "target", "new", 9);

    assertThat(get("target", 3)).contains("new");
  }

  @Test
  void aCatchUpDoesNotKeepAValueWhoseSuccessorWasCompactedAway() {
    page(0, "target", "oldest", 1);
    get("target", 1);
    page(1, "a", "1", 4);
    page(3, "b", "1", 5);
    page(4, "target", "new", 5);

    assertThat(get("target", 4)).contains("new");
  }

  @Test
  void aCatchUpThatTimedOutBehindAGapIsFinishedByTheNextGet() {
    page(0, "a", "1", 1);
    get("a", 1);
    page(1, "a", "2", 4);
    page(3, "b", "1", 5);
    assertThatThrownBy(() -> get("target", 4)).isInstanceOf(TimeoutException.class);
    page(4, "target", "new", 5);

    assertThat(get("target", 4)).contains("new");
  }

  @Test
  void aReplicaThatEndsBelowTheReplacingRecordIsReadFromItsStart() {
    page(0, "a", "1", 3);
    page(2, "b", "1", 9);
    page(3, "c", "1", 4);
    page(0, "a", "1", 4);
    page(1, "target", "old", 4);
    page(2, "b", "1", 4);
    page(3, "c", "1", 4);

    assertThat(get("target", 3)).contains("old");
  }

  @Test
  void writersDoNotProlongALoadWithoutGaps() {
    page(0, "a", "1", 2);
    page(1, "target", "old", 9);

    assertThat(get("target", 2)).contains("old");
  }
}

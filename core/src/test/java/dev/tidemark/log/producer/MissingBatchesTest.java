package dev.tidemark.log.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogId;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** What recovery takes from a snapshot that it could not start from. */
class MissingBatchesTest {
  private static final long PRODUCER = 8;

  private final ProducerState replayed = new ProducerState(new LogId("t", 0, new Uuid(1, 2)));

  @Test
  void aProducerWithOnlyAMarkerGetsItsDeletedBatches() {
    replayed.restore(window(3));

    replayed.restoreMissingBatches(List.of(window(3, 90, 110)), -1, 150);

    assertThat(replayed.lastOffsetOf(PRODUCER)).isEqualTo(110);
  }

  @Test
  void itGetsNoneIfTheLastMayHaveBeenTruncated() {
    replayed.restore(window(3));

    replayed.restoreMissingBatches(List.of(window(3, 90, 150)), -1, 150);

    assertThat(replayed.lastOffsetOf(PRODUCER)).isEqualTo(-1);
  }

  @Test
  void aNewerEpochStillStartsAtSequenceZero() {
    replayed.restore(window(4));

    replayed.restoreMissingBatches(List.of(window(3, 90)), -1, 150);

    assertThat(replayed.sorted()).extracting(ProducerWindow::epoch).containsExactly((short) 4);
    assertThat(replayed.lastOffsetOf(PRODUCER)).isEqualTo(-1);
  }

  @Test
  void replayedBatchesStayAndAnEvictedProducerStaysUnknown() {
    replayed.restoreMissingBatches(List.of(window(3, 90)), 90, 150);
    assertThat(replayed.isEmpty()).isTrue();

    replayed.restore(window(3, 200));
    replayed.restoreMissingBatches(List.of(window(3, 90)), -1, 150);
    assertThat(replayed.lastOffsetOf(PRODUCER)).isEqualTo(200);
  }

  private static ProducerWindow window(int epoch, long... offsets) {
    ProducerWindow window = new ProducerWindow(PRODUCER);
    window.restore((short) epoch, null, 0, 0, -1);
    for (int i = 0; i < offsets.length; i++) {
      window.restore((short) epoch, new ProducerWindow.Batch(i, offsets[i], 0, 0), 0, 0, -1);
    }
    return window;
  }
}

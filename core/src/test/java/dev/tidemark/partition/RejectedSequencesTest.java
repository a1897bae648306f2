package dev.tidemark.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class RejectedSequencesTest {
  private final RejectedSequences refused = new RejectedSequences();

  @Test
  void entriesAreBoundedAndRemovedWhenTheirBatchIsAppended() {
    for (int id = 0; id < 3 * RejectedSequences.CAPACITY; id++) {
      ByteBuffer batch = Batches.of(id, 0, 0, 1, "v");
      refused.onRejected("t", 0, batch, batch.position());
    }
    assertThat(refused.size()).isEqualTo(RejectedSequences.CAPACITY);
    ByteBuffer newest = Batches.of(3 * RejectedSequences.CAPACITY - 1, 0, 0, 1, "v");
    refused.onAppended("t", 0, newest, newest.position());
    assertThat(refused.size()).isEqualTo(RejectedSequences.CAPACITY - 1);
  }

  @Test
  void invalidTopicNamesAreNotKept() {
    ByteBuffer batch = Batches.of(1, 0, 0, 1, "v");
    refused.onRejected("t".repeat(30_000), 0, batch, batch.position());
    assertThat(refused.size()).isZero();
  }

  @Test
  void malformedBatchesAndBatchesWithoutAProducerAreNotKept() {
    refused.onRejected("t", 0, null, 0);
    refused.onRejected("t", 0, ByteBuffer.allocate(10), 0);
    refused.onRejected("t", 0, ByteBuffer.allocate(100), 0);
    ByteBuffer plain = Batches.plain(1, "v");
    refused.onRejected("t", 0, plain, plain.position());
    assertThat(refused.size()).isZero();
  }
}

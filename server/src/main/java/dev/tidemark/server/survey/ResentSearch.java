package dev.tidemark.server.survey;

import dev.tidemark.protocol.batch.StoredRecords.ProducerSequence;
import dev.tidemark.server.call.Caller;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Finds the records that idempotent producers have sent again to a later leader. It reads only
 * batch headers, so its memory does not depend on how well records compress.
 */
public final class ResentSearch {
  /**
   * Retries arrive soon after the election, so they are near the offset where the search starts.
   */
  private static final int MAX_FETCHES = 256;

  private final Set<ProducerSequence> wanted;
  private final Map<ProducerSequence, Long> found = new HashMap<>();

  public ResentSearch(Collection<ProducerSequence> lost) {
    wanted = new HashSet<>(lost);
  }

  /** One for each offset of the batch; none unless its producer is idempotent. */
  public static Stream<ProducerSequence> sequencesOf(RecordBatch batch) {
    return IntStream.range(
            0, batch.baseSequence() < 0 ? 0 : (int) (batch.nextOffset() - batch.baseOffset()))
        .mapToObj(i ->
            new ProducerSequence(
                batch.producerId(),
                batch.producerEpoch(),
                DefaultRecordBatch.incrementSequence(batch.baseSequence(), i)));
  }

  /** Throws unless a record that it has not found is known not to have been resent. */
  public void run(Caller caller, Node leader, TopicPartition partition, long startOffset)
      throws IOException {
    long offset = startOffset;
    for (int fetches = 0; !wanted.isEmpty(); fetches++) {
      if (fetches == MAX_FETCHES) {
        throw new IOException("the search stopped at offset " + offset + ".");
      }
      ByteBuffer batches = BatchFetch.from(caller, leader, partition, offset);
      if (batches == null) {
        return;
      }
      for (RecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
        sequencesOf(batch)
            .filter(wanted::remove)
            .forEach(one ->
                found.put(
                    one,
                    batch.baseOffset()
                        + ((one.sequence() - batch.baseSequence()) & Integer.MAX_VALUE)));
        offset = batch.nextOffset();
      }
    }
  }

  /** The offsets at which the log has the records now. */
  public Map<ProducerSequence, Long> found() {
    return found;
  }
}

package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The control record that ends a producer's transaction in one partition.
 *
 * @param version2 whether the coordinator has bumped the producer epoch for it (KIP-890, KIP-1228)
 * @param leaderEpoch the partition's leader epoch in the coordinator's metadata, or -1 for any
 */
public record TransactionMarker(
    TopicPartition partition,
    long producerId,
    short producerEpoch,
    boolean commit,
    int coordinatorEpoch,
    boolean version2,
    int leaderEpoch) {
  /** The batch to append. */
  public ByteBuffer batch(long nowMs) {
    ControlRecordType type = commit ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
    return MemoryRecords.withEndTransactionMarker(
            nowMs, producerId, producerEpoch, new EndTransactionMarker(type, coordinatorEpoch))
        .buffer();
  }
}

package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.replica.HighWatermarkListener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.utils.Utils;

/** A single offsets partition that commits each append at once. A read returns one batch. */
final class MemoryOffsetsPartition implements OffsetsPartitions {
  private final Shard shard;
  private final TreeMap<Long, ByteBuffer> batches = new TreeMap<>();
  private final List<HighWatermarkListener> listeners = new ArrayList<>();
  private long endOffset;
  boolean rejectsNextListener;

  MemoryOffsetsPartition(Shard shard) {
    this.shard = shard;
  }

  void clear() {
    batches.clear();
    listeners.clear();
    endOffset = 0;
  }

  @Override
  public long append(
      TopicPartition partition, ByteBuffer records, TransactionGuard guard, short version) {
    ByteBuffer copy = ByteBuffer.wrap(Utils.toArray(records));
    MutableRecordBatch batch = MemoryRecords.readableRecords(copy).batches().iterator().next();
    batch.setLastOffset(endOffset + batch.lastOffset());
    batches.put(endOffset, copy);
    endOffset = batch.nextOffset();
    shard.execute(() -> listeners.forEach(one -> one.onHighWatermark(partition, endOffset)));
    return endOffset;
  }

  @Override
  public boolean awaitRoll(TopicPartition partition, Runnable action) {
    return false;
  }

  @Override
  public Errors appendError(TopicPartition partition) {
    return Errors.NONE;
  }

  @Override
  public long offsetsEndedByMarker(
      TopicPartition partition,
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      boolean isVersion2) {
    return 0;
  }

  @Override
  public void verifyTransaction(
      TopicPartition partition,
      String transactionalId,
      long producerId,
      short producerEpoch,
      int requestVersion,
      BiConsumer<TransactionGuard, Errors> done) {
    done.accept(null, Errors.NONE);
  }

  @Override
  public ByteBuffer read(TopicPartition partition, long startOffset, int maxBytes) {
    return batches.floorEntry(startOffset).getValue().duplicate();
  }

  @Override
  public void prefetch(TopicPartition partition, long startOffset, int maxBytes, Runnable action) {
    action.run();
  }

  @Override
  public long logStartOffset(TopicPartition partition) {
    return 0;
  }

  @Override
  public long highWatermark(TopicPartition partition) {
    return endOffset;
  }

  @Override
  public long logEndOffset(TopicPartition partition) {
    return endOffset;
  }

  @Override
  public void addHighWatermarkListener(TopicPartition partition, HighWatermarkListener listener) {
    if (rejectsNextListener) {
      rejectsNextListener = false;
      throw new IllegalStateException("a bug");
    }
    listeners.add(listener);
  }

  @Override
  public void removeHighWatermarkListener(
      TopicPartition partition, HighWatermarkListener listener) {
    listeners.remove(listener);
  }

  @Override
  public void deleteRecords(TopicPartition partition, long startOffset) {
    throw new AssertionError("Only the share coordinator deletes records");
  }
}

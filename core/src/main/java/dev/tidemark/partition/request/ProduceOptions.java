package dev.tidemark.partition.request;

import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.protocol.field.ExpectedEnd;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What all batches of one Produce request have in common.
 *
 * @param acks -1 (all), 0 or 1
 * @param allowsInternalTopics whether the client may write to internal topics
 * @param allowsZstd whether the request version permits zstd
 * @param onShard the decompression budget for validation on the shard
 * @param inBackground the decompression budget for validation in the background
 * @param usesLease set, on any shard, once an acknowledgment relies on the lease
 * @param restoreId null unless the batches come from a backup
 * @param expectedEnd null unless the append is conditional
 */
public record ProduceOptions(
    short acks,
    boolean allowsInternalTopics,
    boolean allowsZstd,
    DecompressionBudget onShard,
    DecompressionBudget inBackground,
    AtomicBoolean usesLease,
    @Nullable String restoreId,
    @Nullable ExpectedEnd expectedEnd) {
  public ProduceOptions(
      short acks,
      boolean allowsInternalTopics,
      boolean allowsZstd,
      DecompressionBudget onShard,
      DecompressionBudget inBackground) {
    this(
        acks,
        allowsInternalTopics,
        allowsZstd,
        onShard,
        inBackground,
        new AtomicBoolean(),
        null,
        null);
  }

  /** Whether the response may be sent now. The process may have paused since the append. */
  public boolean mayRespond(PartitionRouter router) {
    return !usesLease.get() || router.holdsLease();
  }

  boolean waitsForIsr() {
    return acks == -1;
  }

  boolean expectsResponse() {
    return acks != 0;
  }
}

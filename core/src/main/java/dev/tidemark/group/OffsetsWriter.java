package dev.tidemark.group;

import dev.tidemark.group.OffsetsPartitions.HighWatermarkListener;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.VerificationGuard;

/**
 * Adapts {@link OffsetsPartitions} to the writer through which Kafka's coordinator appends. Within
 * a {@link Detour}, an append only returns the offset that the coordinator expects; the shard
 * writes the records after the detour. This is safe because the coordinator sends no response for
 * those records until the high watermark has passed that offset.
 */
final class OffsetsWriter implements PartitionWriter {
  /**
   * An offset commit that fails after its verification never uses its guard, so the oldest guards
   * are dropped beyond this limit.
   */
  private static final int MAX_GUARDS = 10_000;

  private final OffsetsPartitions partitions;
  private final Map<VerificationGuard, TransactionGuard> guards = new LinkedHashMap<>();
  private final ToIntFunction<String> maxMessageBytes;
  private final Consumer<TopicPartition> onRejected;
  private final Map<Listener, HighWatermarkListener> listeners = new HashMap<>();
  private final Map<TopicPartition, Writable> writable = new ConcurrentHashMap<>();
  private volatile LogConfig config = new LogConfig(Map.of());

  /** A loaded partition. */
  private static final class Writable {
    // As the coordinator sees it; during a detour, only the detour may use this field.
    private long endOffset;
    private long appendedOffset; // excludes the appends that a detour has deferred to the shard
    private Errors errorBeforeDetour = Errors.NONE;
  }

  /**
   * {@code maxMessageBytes} returns a topic's max.message.bytes. {@code onRejected} is called on
   * the shard for each failed append.
   */
  OffsetsWriter(
      OffsetsPartitions partitions,
      ToIntFunction<String> maxMessageBytes,
      Consumer<TopicPartition> onRejected) {
    this.onRejected = onRejected;
    this.partitions = partitions;
    this.maxMessageBytes = maxMessageBytes;
  }

  /** Allows appends to a partition that the coordinator has loaded up to {@code endOffset}. */
  void open(TopicPartition partition, long endOffset) {
    Writable opened = new Writable();
    opened.endOffset = endOffset;
    opened.appendedOffset = endOffset;
    writable.put(partition, opened);
  }

  /**
   * Rejects appends until the partition is loaded again, including appends by events that are
   * already queued or on a detour.
   */
  void fence(TopicPartition partition) {
    writable.remove(partition);
  }

  void fenceAll() {
    writable.clear();
  }

  /**
   * Caches the shard state that a detour may need, since the detour cannot read it from the
   * background.
   */
  void beforeDetour(TopicPartition partition) {
    refreshConfig(partition);
    Writable loaded = writable.get(partition);
    if (loaded != null) {
      loaded.errorBeforeDetour = partitions.appendError(partition);
    }
  }

  @Override
  public void registerListener(TopicPartition partition, Listener listener) {
    Writable loaded = writable.get(partition);
    if (loaded == null) {
      return; // the partition is about to be unloaded
    }
    // Cap the high watermark at the end of the coordinator's last real append. Otherwise a leader's
    // epoch marker could get the offset that a deferred append expects, and that append would seem
    // committed.
    HighWatermarkListener adapter =
        (same, offset) ->
            listener.onHighWatermarkUpdated(same, Math.min(offset, loaded.appendedOffset));
    listeners.put(listener, adapter);
    partitions.addHighWatermarkListener(partition, adapter);
    // The high watermark may have advanced since the partition was loaded.
    long highWatermark = partitions.highWatermark(partition);
    if (highWatermark >= 0) {
      adapter.onHighWatermark(partition, highWatermark);
    }
  }

  @Override
  public void deregisterListener(TopicPartition partition, Listener listener) {
    HighWatermarkListener adapter = listeners.remove(listener);
    if (adapter != null) {
      partitions.removeHighWatermarkListener(partition, adapter);
    }
  }

  @Override
  public LogConfig config(TopicPartition partition) {
    if (!Detour.isCurrent()) {
      refreshConfig(partition);
    }
    return config;
  }

  private void refreshConfig(TopicPartition partition) {
    int maxBytes = maxMessageBytes.applyAsInt(partition.topic());
    if (config.maxMessageSize() != maxBytes) {
      config =
          new LogConfig(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(maxBytes)));
    }
  }

  @Override
  public long append(
      TopicPartition partition,
      VerificationGuard verificationGuard,
      MemoryRecords records,
      short transactionVersion) {
    Writable loaded = writable.get(partition);
    if (loaded == null) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    Failures.change(
        () -> {
          if (Detour.isCurrent()) {
            loaded.endOffset = appendLater(partition, loaded, records, transactionVersion);
          } else {
            loaded.endOffset = appendNow(partition, verificationGuard, records, transactionVersion);
            loaded.appendedOffset = loaded.endOffset;
          }
        },
        e -> Detour.onShard(() -> onRejected.accept(partition)));
    return loaded.endOffset;
  }

  /** Appends a full batch, one whose linger time is over, or a marker. None needs a guard. */
  private long appendLater(
      TopicPartition partition, Writable loaded, MemoryRecords records, short transactionVersion) {
    loaded.errorBeforeDetour.maybeThrow();
    long expected = loaded.endOffset + records.firstBatch().nextOffset();
    ByteBuffer copy = ByteBuffer.wrap(Utils.toArray(records.buffer())); // the buffer is reused
    Detour.onShard(() -> {
      if (!loaded.equals(writable.get(partition))) {
        return;
      }
      if (partitions.append(partition, copy, null, transactionVersion) != expected) {
        throw Errors.NOT_COORDINATOR.exception("The log has grown since the groups were loaded");
      }
      loaded.appendedOffset = expected;
    });
    return expected;
  }

  private long appendNow(
      TopicPartition partition,
      VerificationGuard verificationGuard,
      MemoryRecords records,
      short transactionVersion) {
    return partitions.append(
        partition, records.buffer(), guards.remove(verificationGuard), transactionVersion);
  }

  @Override
  public CompletableFuture<VerificationGuard> maybeStartTransactionVerification(
      TopicPartition partition,
      String transactionalId,
      long producerId,
      short producerEpoch,
      int apiVersion) {
    CompletableFuture<VerificationGuard> verified = new CompletableFuture<>();
    partitions.verifyTransaction(
        partition,
        transactionalId,
        producerId,
        producerEpoch,
        apiVersion,
        (guard, error) -> {
          if (error == Errors.NONE) {
            verified.complete(guard == null ? VerificationGuard.SENTINEL : keep(guard));
          } else {
            verified.completeExceptionally(error.exception());
          }
        });
    return verified;
  }

  private VerificationGuard keep(TransactionGuard guard) {
    VerificationGuard key = new VerificationGuard();
    guards.put(key, guard);
    if (guards.size() > MAX_GUARDS) {
      guards.remove(guards.keySet().iterator().next());
    }
    return key;
  }

  @Override
  public CompletableFuture<Void> deleteRecords(TopicPartition partition, long offset) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Detour.onShard(() -> {
      try {
        if (writable.containsKey(partition)) {
          partitions.deleteRecords(partition, offset);
        }
        done.complete(null);
      } catch (ApiException e) {
        done.completeExceptionally(e);
      }
    });
    return done;
  }
}

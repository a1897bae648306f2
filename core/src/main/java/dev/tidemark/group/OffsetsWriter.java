package dev.tidemark.group;

import dev.tidemark.group.OffsetsPartitions.HighWatermarkListener;
import dev.tidemark.log.TransactionGuard;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.VerificationGuard;

/** Adapts {@link OffsetsPartitions} to the writer through which Kafka's coordinator appends. */
final class OffsetsWriter implements PartitionWriter {
  /** A commit that fails after its verification never appends, so old guards are dropped. */
  private static final int MAX_GUARDS = 10_000;

  private final OffsetsPartitions partitions;
  private final Map<VerificationGuard, TransactionGuard> guards = new LinkedHashMap<>();
  private final ToIntFunction<String> maxMessageBytes;
  private final Map<Listener, HighWatermarkListener> listeners = new HashMap<>();
  private LogConfig config = new LogConfig(Map.of());

  /** {@code maxMessageBytes} returns a topic's max.message.bytes. */
  OffsetsWriter(OffsetsPartitions partitions, ToIntFunction<String> maxMessageBytes) {
    this.partitions = partitions;
    this.maxMessageBytes = maxMessageBytes;
  }

  @Override
  public void registerListener(TopicPartition partition, Listener listener) {
    HighWatermarkListener adapter = listener::onHighWatermarkUpdated;
    listeners.put(listener, adapter);
    partitions.addHighWatermarkListener(partition, adapter);
    // The high watermark may have advanced since the partition was loaded.
    long highWatermark = partitions.highWatermark(partition);
    if (highWatermark >= 0) {
      listener.onHighWatermarkUpdated(partition, highWatermark);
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
    int maxBytes = maxMessageBytes.applyAsInt(partition.topic());
    if (config.maxMessageSize() != maxBytes) {
      config =
          new LogConfig(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, Integer.toString(maxBytes)));
    }
    return config;
  }

  @Override
  public long append(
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
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("Only share groups delete records"));
  }
}

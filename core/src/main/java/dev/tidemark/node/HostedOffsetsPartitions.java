package dev.tidemark.node;

import dev.tidemark.env.Shard;
import dev.tidemark.group.OffsetsPartitions;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.TransactionChecks;
import dev.tidemark.log.TransactionGuard;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.partition.Partitions;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.HighWatermarkListener;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.transaction.TransactionVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Gives the group and share coordinators access to the partitions of their topics that this broker
 * leads. Owned by the data shard.
 */
final class HostedOffsetsPartitions implements OffsetsPartitions {
  private final Partitions partitions;
  private final Shard shard;
  private final Supplier<TransactionVerifier> verifier;
  private final Map<TopicPartition, List<HighWatermarkListener>> listeners = new HashMap<>();

  HostedOffsetsPartitions(
      Partitions partitions, Shard shard, Supplier<TransactionVerifier> verifier) {
    this.verifier = verifier;
    this.partitions = partitions;
    this.shard = shard;
  }

  @Override
  public long append(
      TopicPartition partition,
      ByteBuffer records,
      @Nullable TransactionGuard guard,
      short transactionVersion) {
    PartitionLeader leader = find(partition);
    if (leader == null) {
      throw new NotLeaderOrFollowerException(partition + " is not led by this broker");
    }
    try {
      BatchHeader batch = new BatchHeader().wrap(records, records.position());
      if (batch.isControl() && transactionVersion >= 2) {
        TransactionChecks.checkVersion2Marker(
            leader.log(), batch.producerId(), batch.producerEpoch());
      } else if (batch.isTransactional() && !batch.isControl()) {
        TransactionChecks.checkBatch(leader.log(), batch, guard, false);
      }
      leader.append(records, AppendOrigin.COORDINATOR);
      return leader.log().logEndOffset();
    } catch (AppendRejectedException e) {
      throw e.error().exception(e.getMessage());
    } catch (IOException e) {
      throw new KafkaStorageException("the append to " + partition + " failed", e);
    }
  }

  @Override
  public boolean awaitRoll(TopicPartition partition, Runnable action) {
    PartitionLeader leader = find(partition);
    return leader != null && leader.log().rolls().awaitRoll(action);
  }

  @Override
  public Errors appendError(TopicPartition partition) {
    PartitionLeader leader = find(partition);
    if (leader == null || leader.isDraining()) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    return leader.isUnderMinIsr() ? Errors.NOT_ENOUGH_REPLICAS : Errors.NONE;
  }

  @Override
  public long offsetsEndedByMarker(
      TopicPartition partition,
      long producerId,
      short producerEpoch,
      int coordinatorEpoch,
      boolean isVersion2) {
    PartitionLeader leader = find(partition);
    return leader == null
        ? 0
        : TransactionChecks.offsetsEndedBy(
            leader.log(), producerId, producerEpoch, coordinatorEpoch, isVersion2);
  }

  @Override
  public void verifyTransaction(
      TopicPartition partition,
      String transactionalId,
      long producerId,
      short producerEpoch,
      int requestVersion,
      BiConsumer<@Nullable TransactionGuard, Errors> done) {
    PartitionLeader leader = find(partition);
    TransactionGuard guard =
        leader == null ? null : TransactionChecks.guard(leader.log(), producerId, producerEpoch);
    if (guard == null) {
      done.accept(null, leader == null ? Errors.NOT_COORDINATOR : Errors.NONE);
      return;
    }
    verifier
        .get()
        .verify(
            transactionalId,
            producerId,
            producerEpoch,
            List.of(partition),
            TransactionVerifier.Mode.ofTxnOffsetCommit(requestVersion),
            results -> done.accept(guard, results.apply(partition)));
  }

  @Override
  public @Nullable ByteBuffer read(TopicPartition partition, long startOffset, int maxBytes)
      throws IOException {
    PartitionLeader leader = find(partition);
    if (leader == null) {
      return null;
    }
    try {
      LogRead read = leader.log().read(startOffset, maxBytes, true, leader.log().logEndOffset());
      return read.isEmpty() ? ByteBuffer.allocate(0) : VerifiedReads.batches(leader.log(), read);
    } catch (LogOffsetOutOfRangeException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public void prefetch(TopicPartition partition, long startOffset, int maxBytes, Runnable action) {
    PartitionLeader leader = find(partition);
    if (leader == null) {
      action.run();
    } else {
      Prefetch.before(leader.log(), startOffset, maxBytes, shard.background(), action);
    }
  }

  @Override
  public void deleteRecords(TopicPartition partition, long startOffset) {
    PartitionLeader leader = find(partition);
    try {
      if (leader != null) {
        leader.deleteRecordsBelow(startOffset);
      }
    } catch (LogOffsetOutOfRangeException e) {
      throw Errors.OFFSET_OUT_OF_RANGE.exception(e.getMessage());
    } catch (IOException e) {
      throw new KafkaStorageException("Failed to delete records of " + partition, e);
    }
  }

  @Override
  public long logStartOffset(TopicPartition partition) {
    PartitionLeader leader = find(partition);
    return leader == null ? -1 : leader.log().logStartOffset();
  }

  @Override
  public long highWatermark(TopicPartition partition) {
    PartitionLeader leader = find(partition);
    return leader == null ? -1 : leader.highWatermark();
  }

  @Override
  public long logEndOffset(TopicPartition partition) {
    PartitionLeader leader = find(partition);
    return leader == null ? -1 : leader.log().logEndOffset();
  }

  @Override
  public void addHighWatermarkListener(TopicPartition partition, HighWatermarkListener listener) {
    shard.requireCurrent();
    List<HighWatermarkListener> known = listeners.get(partition);
    if (known != null) {
      known.add(listener);
      return;
    }
    List<HighWatermarkListener> registered = new ArrayList<>();
    registered.add(listener);
    listeners.put(partition, registered);
    PartitionLeader leader = find(partition);
    if (leader != null) {
      leader.addListener(replica -> onHighWatermark(partition, registered, replica));
    }
  }

  private boolean onHighWatermark(
      TopicPartition partition, List<HighWatermarkListener> registered, PartitionReplica replica) {
    if (registered.isEmpty() || replica.isStopped()) {
      return false;
    }
    // Notify in a later event, because the coordinator's append that moved the high watermark may
    // not have returned yet.
    shard.execute(() ->
        List.copyOf(registered)
            .forEach(one -> one.onHighWatermark(partition, replica.highWatermark())));
    return true;
  }

  @Override
  public void removeHighWatermarkListener(
      TopicPartition partition, HighWatermarkListener listener) {
    shard.requireCurrent();
    List<HighWatermarkListener> known = listeners.get(partition);
    if (known != null) {
      known.remove(listener);
      if (known.isEmpty()) {
        listeners.remove(partition);
      }
    }
  }

  private @Nullable PartitionLeader find(TopicPartition partition) {
    shard.requireCurrent();
    PartitionLeader leader = partitions.find(partition);
    return leader == null || leader.isStopped() ? null : leader;
  }
}

package dev.tidemark.server.dashboard;

import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.server.call.HistoryFetch;
import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The whole batches of one Fetch from a partition's leader.
 *
 * @param nextOffset the offset after the last batch; -1 without one
 */
record FetchedBatches(ByteBuffer bytes, List<Batch> batches, long nextOffset) {
  private static final int VERSION = 12;
  private static final int HISTORY_WAIT_MS = BrokerCalls.TIMEOUT_MS - 500;

  /** What a consumer with read_committed does with a batch. */
  enum Visibility {
    READ,
    ABORTED,
    /** Transactional, and at or after the last stable offset. */
    PENDING
  }

  /** {@code hasRecords} is false for a marker, and for a batch that compaction has emptied. */
  record Batch(
      ByteBuffer bytes,
      long baseOffset,
      long nextOffset,
      long maxTimestampMs,
      boolean hasRecords,
      Visibility visibility) {}

  /** The leader has responded, but does not serve this partition. */
  static final class RejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    RejectedException(String message) {
      super(message);
    }
  }

  /** Returns at least one batch if there is one from {@code offset} up to the high watermark. */
  static FetchedBatches from(Peer leader, TopicPartition partition, long offset, int maxBytes)
      throws IOException {
    // Only read_committed tells which transactions were aborted, but it stops at an open one.
    var data = fetch(leader, partition, offset, maxBytes, IsolationLevel.READ_COMMITTED);
    if (FetchedPartitionData.recordsOf(data) != null) {
      return of(data, true);
    }
    data = fetch(leader, partition, offset, maxBytes, IsolationLevel.READ_UNCOMMITTED);
    if (offset >= data.highWatermark()) {
      throw new RejectedException("its high watermark is behind; the leader has just changed");
    }
    return of(data, false);
  }

  private static FetchResponseData.PartitionData fetch(
      Peer leader, TopicPartition partition, long offset, int maxBytes, IsolationLevel isolation)
      throws IOException {
    var position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    var request = new FetchRequestData().setIsolationLevel(isolation.id());
    request
        .topics()
        .add(new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position)));
    var data = HistoryFetch.send(request, HISTORY_WAIT_MS, one -> send(leader, one));
    if (HistoryFetch.isLoading(request, data)) {
      throw new RejectedException(
          "its history is still being downloaded from the bucket; try again");
    }
    return data;
  }

  private static FetchResponseData.PartitionData send(Peer leader, FetchRequestData request)
      throws IOException {
    var response = (FetchResponseData) leader.call(request, VERSION);
    BrokerCalls.check(response.errorCode());
    if (response.responses().isEmpty()) {
      throw new IOException("a quota throttles the read");
    }
    var data = response.responses().get(0).partitions().get(0);
    if (data.errorCode() == Errors.KAFKA_STORAGE_ERROR.code()) {
      throw new RejectedException(
          "KAFKA_STORAGE_ERROR, since its disk or the bucket fails; run 'tidemark doctor'");
    }
    if (data.errorCode() != Errors.NONE.code()) {
      throw new RejectedException(Errors.forCode(data.errorCode()).name());
    }
    return data;
  }

  private static ByteBuffer bytesOf(FetchResponseData.PartitionData data) {
    return Objects.requireNonNullElse(FetchedPartitionData.recordsOf(data), ByteBuffer.allocate(0));
  }

  private static FetchedBatches of(FetchResponseData.PartitionData data, boolean isStable) {
    ByteBuffer bytes = bytesOf(data).slice();
    var aborts =
        new PriorityQueue<>(
            Comparator.comparingLong(FetchResponseData.AbortedTransaction::firstOffset));
    aborts.addAll(Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
    Set<Long> aborting = new HashSet<>();
    List<Batch> batches = new ArrayList<>();
    int position = 0;
    for (var batch : MemoryRecords.readableRecords(bytes.duplicate()).batches()) {
      while (!aborts.isEmpty() && aborts.element().firstOffset() <= batch.lastOffset()) {
        aborting.add(aborts.remove().producerId());
      }
      Visibility visibility = Visibility.READ;
      if (batch.isControlBatch()) {
        aborting.remove(batch.producerId());
      } else if (batch.isTransactional() && !isStable) {
        visibility = Visibility.PENDING;
      } else if (batch.isTransactional() && aborting.contains(batch.producerId())) {
        visibility = Visibility.ABORTED;
      }
      batches.add(
          new Batch(
              bytes.slice(position, batch.sizeInBytes()),
              batch.baseOffset(),
              batch.nextOffset(),
              batch.maxTimestamp(),
              !batch.isControlBatch() && !Objects.equals(batch.countOrNull(), 0),
              visibility));
      position += batch.sizeInBytes();
    }
    long next = batches.isEmpty() ? -1 : batches.get(batches.size() - 1).nextOffset();
    return new FetchedBatches(bytes, batches, next);
  }
}

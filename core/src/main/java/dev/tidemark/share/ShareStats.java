package dev.tidemark.share;

import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.share.GroupBudget.Holder;
import java.util.List;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;

/** The measurements of one data shard's share partitions, and their limits on the heap. */
public final class ShareStats {
  private static final int PARTITION_BYTES = 4_096;

  /** For an offset with a state and a lock of its own, which any unfinished offset may get. */
  private static final int OFFSET_BYTES = 200;

  private static final List<String> NO_LABELS = List.of();

  private final GroupBudget partitions;
  private final GroupBudget entries;
  private final long[] acknowledged = new long[AcknowledgeType.values().length + 1];

  private long inFlight;
  private long expiredLocks;
  private long deadLetters;
  private long droppedDeadLetters;

  /** A third of {@code maxHeapBytes} is for partitions, and the rest for records in flight. */
  public ShareStats(long maxHeapBytes) {
    this.partitions = new GroupBudget(maxHeapBytes / 3 / PARTITION_BYTES);
    this.entries = new GroupBudget(maxHeapBytes / 3 * 2 / OFFSET_BYTES);
  }

  boolean hasTooManyPartitions(Holder holder) {
    return !partitions.admits(holder, 1);
  }

  boolean hasTooManyInFlight(Holder holder) {
    return !entries.admitsRead(holder);
  }

  void addPartitions(Holder holder, int change) {
    partitions.add(holder, change);
  }

  void addInFlight(Holder holder, long offsetChange, long entryChange) {
    inFlight += offsetChange;
    entries.add(holder, entryChange);
  }

  void countExpiredLocks(long count) {
    expiredLocks += count;
  }

  void countDeadLetters(long count, boolean isWritten) {
    deadLetters += isWritten ? count : 0;
    droppedDeadLetters += isWritten ? 0 : count;
  }

  void countAcknowledged(List<ShareAcknowledgementBatch> batches) {
    for (ShareAcknowledgementBatch batch : batches) {
      List<Byte> types = batch.acknowledgeTypes();
      long each = types.size() == 1 ? batch.lastOffset() - batch.firstOffset() + 1 : 1;
      types.forEach(type -> acknowledged[type] += each);
    }
  }

  public void visit(MetricVisitor visitor) {
    visitor.gauge("tidemark_share_partitions", NO_LABELS, partitions.total());
    visitor.gauge("kafka_server_sharepartitionmetrics_inflightmessagecount", NO_LABELS, inFlight);
    visitor.counter("tidemark_share_expired_locks_total", NO_LABELS, expiredLocks);
    visitor.counter("tidemark_share_dead_letters_total", List.of("result", "written"), deadLetters);
    visitor.counter(
        "tidemark_share_dead_letters_total", List.of("result", "dropped"), droppedDeadLetters);
    for (AcknowledgeType type : AcknowledgeType.values()) {
      visitor.counter(
          "kafka_server_sharegroupmetrics_recordacknowledgements_total",
          List.of("acktype", type.toString()),
          acknowledged[type.id]);
    }
  }
}

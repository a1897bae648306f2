package dev.tidemark.sim.check;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Drops aborted batches from one Fetch response, as a {@code read_committed} consumer does. */
public final class AbortFilter {
  private final Deque<AbortedTransaction> listed;
  private final Set<Long> aborting = new HashSet<>();

  /**
   * Uses the aborted transactions in the order that the response lists them, without sorting,
   * because some clients rely on that order.
   */
  public AbortFilter(FetchResponseData.PartitionData data) {
    List<AbortedTransaction> aborted = data.abortedTransactions();
    this.listed = new ArrayDeque<>(aborted == null ? List.of() : aborted);
  }

  /**
   * Whether the application receives this batch's records. Call for each batch of the response, in
   * order.
   */
  public boolean passes(RecordBatch batch) {
    while (!listed.isEmpty() && listed.element().firstOffset() <= batch.lastOffset()) {
      aborting.add(listed.remove().producerId());
    }
    if (markerType(batch) == ControlRecordType.ABORT) {
      aborting.remove(batch.producerId());
    }
    return !batch.isControlBatch()
        && !(batch.isTransactional() && aborting.contains(batch.producerId()));
  }

  /** COMMIT or ABORT for a transaction marker; null for any other batch. */
  public static @Nullable ControlRecordType markerType(RecordBatch batch) {
    if (!batch.isControlBatch() || !batch.isTransactional()) {
      return null;
    }
    Iterator<Record> records = batch.iterator();
    return records.hasNext() ? ControlRecordType.parse(records.next().key()) : null;
  }
}

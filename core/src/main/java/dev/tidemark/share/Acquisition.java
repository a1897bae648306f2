package dev.tidemark.share;

import dev.tidemark.share.GroupBudget.Holder;
import java.util.List;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;

/**
 * The records that a member wants to lock.
 *
 * @param partitions in the order in which they use up the limits
 * @param batchSize how many records should share one lock
 * @param mayExceed whether the first batch is returned even if it exceeds {@code maxBytes}
 */
public record Acquisition(
    Holder holder,
    String member,
    ShareSettings settings,
    List<TopicIdPartition> partitions,
    ShareAcquireMode mode,
    int batchSize,
    int maxRecords,
    int maxBytes,
    boolean mayExceed) {

  String group() {
    return holder.group();
  }

  Acquisition of(List<TopicIdPartition> some) {
    return new Acquisition(
        holder, member, settings, some, mode, batchSize, maxRecords, maxBytes, mayExceed);
  }

  /** What remains once {@code acquired} is in the response. */
  Acquisition less(PartitionData acquired) {
    long records = 0;
    for (var range : acquired.acquiredRecords()) {
      records += range.lastOffset() - range.firstOffset() + 1;
    }
    return records == 0
        ? this
        : new Acquisition(
            holder,
            member,
            settings,
            partitions,
            mode,
            batchSize,
            (int) Math.max(0, maxRecords - records),
            maxBytes - acquired.records().sizeInBytes(),
            false);
  }

  boolean isSatisfied() {
    return maxRecords <= 0 || maxBytes <= 0;
  }
}

package dev.tidemark.partition.request;

import dev.tidemark.protocol.FileRecords;
import dev.tidemark.shard.ShardCalls;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * What a {@link ConsumerFetch} has read. The receiver must send or release the records.
 *
 * @param partitions in the order of the fetch
 * @param needsLease whether a partition was read as its leader under a strict lease, in which case
 *     the response may be sent only while the broker holds its lease
 * @param urgent whether the response must be sent without waiting for more records, for example
 *     because of an error
 */
public record FetchResult(List<PartitionData> partitions, boolean needsLease, boolean urgent)
    implements ShardCalls.Releasable {
  public FetchResult(List<PartitionData> partitions, boolean needsLease) {
    this(partitions, needsLease, false);
  }

  @Override
  public void release() {
    for (PartitionData partition : partitions) {
      if (partition.records() instanceof FileRecords records) {
        records.release();
      }
    }
  }
}

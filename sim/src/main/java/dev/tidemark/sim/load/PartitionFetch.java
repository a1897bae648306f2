package dev.tidemark.sim.load;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.jspecify.annotations.Nullable;

/** Builds a consumer's Fetch request for one partition, and reads its response. */
public final class PartitionFetch {
  public static final int VERSION = 12;
  private static final int MAX_WAIT_MS = 100;
  private static final int MAX_BYTES = 1 << 16;

  private PartitionFetch() {}

  public static FetchRequestData request(String topic, int partition, long position) {
    return new FetchRequestData()
        .setReplicaState(new FetchRequestData.ReplicaState().setReplicaId(-1))
        .setReplicaId(-1)
        .setMaxWaitMs(MAX_WAIT_MS)
        .setMinBytes(1)
        .setMaxBytes(MAX_BYTES)
        .setTopics(
            List.of(
                new FetchRequestData.FetchTopic()
                    .setTopic(topic)
                    .setPartitions(
                        List.of(
                            new FetchRequestData.FetchPartition()
                                .setPartition(partition)
                                .setFetchOffset(position)
                                .setPartitionMaxBytes(MAX_BYTES)))));
  }

  /** Returns null if there was no response, or none for the partition. */
  public static FetchResponseData.@Nullable PartitionData data(@Nullable ApiMessage response) {
    return response instanceof FetchResponseData fetched && !fetched.responses().isEmpty()
        ? fetched.responses().get(0).partitions().get(0)
        : null;
  }

  /** The records from {@code position} on. */
  static List<Record> records(FetchResponseData.PartitionData data, long position) {
    List<Record> all = new ArrayList<>();
    if (data.records() instanceof Records records) {
      for (RecordBatch batch : records.batches()) {
        for (Record record : batch) {
          if (record.offset() >= position) {
            all.add(record);
          }
        }
      }
    }
    return all;
  }
}

package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the recent records of all partitions from any node in one request, with a small total
 * byte limit. The node's data shards have to join their results and share the limit.
 */
final class MultiPartitionReader {
  private static final int MAX_PAUSE_MS = 400;
  private static final int MAX_BACKLOG_RECORDS = 30;
  private static final int MAX_BYTES = 4_000;

  private final ClusterClient client;
  private final List<PartitionHistory> histories;

  /** Starts reading; {@code histories} has one entry per partition, in order. */
  MultiPartitionReader(SimulatedCluster cluster, String topic, List<PartitionHistory> histories) {
    this.client = new ClusterClient(cluster, "wide", topic);
    this.histories = histories;
    client.execute(this::fetch);
  }

  private void fetch() {
    List<FetchRequestData.FetchPartition> partitions = new ArrayList<>();
    for (int i = 0; i < histories.size(); i++) {
      long backlog = client.randomness().nextInt(MAX_BACKLOG_RECORDS);
      partitions.add(
          new FetchRequestData.FetchPartition()
              .setPartition(i)
              .setFetchOffset(Math.max(0, histories.get(i).acknowledgedEnd() - backlog))
              .setPartitionMaxBytes(MAX_BYTES));
    }
    FetchRequestData request = PartitionFetch.request(client.topic(), 0, 0);
    request.setMaxBytes(1 + client.randomness().nextInt(MAX_BYTES));
    request.topics().get(0).setPartitions(partitions);
    client.call(
        client.anyNode(),
        ApiKeys.FETCH,
        PartitionFetch.VERSION,
        request,
        response -> {
          check(request, response);
          client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::fetch);
        });
  }

  private void check(FetchRequestData request, @Nullable ApiMessage response) {
    if (!(response instanceof FetchResponseData fetched) || fetched.responses().isEmpty()) {
      return;
    }
    int bytes = 0;
    for (FetchResponseData.PartitionData data : fetched.responses().get(0).partitions()) {
      PartitionHistory history = histories.get(data.partitionIndex());
      int size = FetchResponse.recordsSize(data);
      if (size > 0 && bytes > 0 && bytes + size > request.maxBytes()) {
        history.violation(
            "a fetch of at most %d bytes returned %d".formatted(request.maxBytes(), bytes + size));
      }
      bytes += size;
      PartitionFetch.records(data, 0)
          .forEach(record -> history.seen(record.offset(), StoredRecord.keyOf(record)));
    }
  }
}

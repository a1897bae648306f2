package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Consumes all partitions of a topic from the start. It sometimes fetches from a random broker
 * instead of the leader, and sometimes rereads old records, which must not have changed.
 */
public final class Reader {
  private static final int PERCENT_REREADS = 2;
  private static final int PERCENT_ANY_NODE = 5;
  private static final int FINAL_FETCH_BYTES = 20_000;

  /** The errors after which the consumer retries; an unexpected error is a violation. */
  private static final Set<Errors> RETRIABLE =
      Set.of(
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.OFFSET_NOT_AVAILABLE,
          Errors.REPLICA_NOT_AVAILABLE,
          Errors.KAFKA_STORAGE_ERROR);

  private final ClusterClient client;
  private final List<PartitionHistory> histories;
  private final List<PartitionState> partitions = new ArrayList<>();
  private boolean rereads = true;

  /**
   * Starts reading.
   *
   * @param histories one per partition, in order
   */
  public Reader(
      SimulatedCluster cluster, String name, String topic, List<PartitionHistory> histories) {
    this.client = new ClusterClient(cluster, name, topic);
    this.histories = histories;
    for (int i = 0; i < histories.size(); i++) {
      partitions.add(new PartitionState(i));
    }
    client.execute(() -> partitions.forEach(PartitionState::fetch));
  }

  /** Stops rereading, so that the consumer reaches the end. */
  public void stopRereading() {
    rereads = false;
  }

  /** The highest offset that the consumer has reached in a partition, exclusive. */
  public long position(int partition) {
    return partitions.get(partition).furthest;
  }

  /** The consumer's state for one partition. */
  private final class PartitionState {
    private final int partition;
    private long position;
    private long furthest;

    PartitionState(int partition) {
      this.partition = partition;
    }

    private void fetch() {
      Integer leader = client.leaderOf(partition);
      if (leader == null) {
        retry();
        return;
      }
      if (!rereads) {
        position = furthest;
      } else if (furthest > 0 && client.randomness().chance(PERCENT_REREADS)) {
        position = client.randomness().nextInt((int) furthest);
      }
      int nodeId = client.randomness().chance(PERCENT_ANY_NODE) ? client.anyNode() : leader;
      FetchRequestData request = PartitionFetch.request(client.topic(), partition, position);
      if (!rereads) {
        // Each Fetch queues behind the long polls of the partitions that are read to their end.
        request.setMaxBytes(FINAL_FETCH_BYTES);
        request.topics().get(0).partitions().get(0).setPartitionMaxBytes(FINAL_FETCH_BYTES);
      }
      client.call(nodeId, ApiKeys.FETCH, PartitionFetch.VERSION, request, this::onResponse);
    }

    private void retry() {
      client.refresh();
      client.after(ClusterClient.RETRY_MS, this::fetch);
    }

    private void onResponse(@Nullable ApiMessage response) {
      FetchResponseData.PartitionData data = PartitionFetch.data(response);
      if (data == null) {
        retry();
        return;
      }
      Errors error = Errors.forCode(data.errorCode());
      if (error == Errors.NONE) {
        for (Record record : PartitionFetch.records(data, position)) {
          onRecord(record, data.highWatermark());
        }
        client.after(1, this::fetch);
      } else if (error == Errors.OFFSET_OUT_OF_RANGE
          && histories.get(partition).mayBeDeleted(position)) {
        Integer leader = client.leaderOf(partition);
        EarliestOffset.lookUp(
            client, leader == null ? client.anyNode() : leader, partition, this::resumeFrom);
      } else {
        if (!RETRIABLE.contains(error)) {
          histories
              .get(partition)
              .violation("a fetch at %d failed with %s".formatted(position, error));
        }
        retry();
      }
    }

    private void resumeFrom(long earliest) {
      position = Math.max(position, earliest);
      furthest = Math.max(furthest, position);
      retry();
    }

    private void onRecord(Record record, long highWatermark) {
      PartitionHistory history = histories.get(partition);
      history.read(position, record.offset());
      if (record.offset() >= highWatermark) {
        history.violation(
            "a reader received offset %d, but the high watermark is %d"
                .formatted(record.offset(), highWatermark));
      }
      history.seen(record.offset(), StoredRecord.keyOf(record));
      position = record.offset() + 1;
      furthest = Math.max(furthest, position);
    }
  }
}

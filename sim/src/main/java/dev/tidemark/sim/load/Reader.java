package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import dev.tidemark.sim.check.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/** Consumes all partitions of a topic from the start. It sometimes fetches from a random broker instead of the leader, and sometimes rereads old records, which must not have changed. */
public final class Reader {
  private static final int PERCENT_AGAIN = 2;
  private static final int PERCENT_ELSEWHERE = 5;

  /** Any other error is a violation. */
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
  private final List<Lane> lanes = new ArrayList<>();
  private boolean readsAgain = true;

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
      lanes.add(new Lane(i));
    }
    client.execute(() -> lanes.forEach(Lane::fetch));
  }

  /** Stops rereading, so that the consumer reaches the end. */
  public void readOn() {
    readsAgain = false;
  }

  /** The highest offset that the consumer has reached in a partition, exclusive. */
  public long position(int partition) {
    return lanes.get(partition).furthest;
  }

  /** The consumer's state for one partition. */
  private final class Lane {
    private final int partition;
    private long position;
    private long furthest;

    Lane(int partition) {
      this.partition = partition;
    }

    private void fetch() {
      Integer leader = client.leaderOf(partition);
      if (leader == null) {
        again();
        return;
      }
      if (!readsAgain) {
        position = furthest;
      } else if (furthest > 0 && client.randomness().chance(PERCENT_AGAIN)) {
        position = client.randomness().nextInt((int) furthest);
      }
      int asked = client.randomness().chance(PERCENT_ELSEWHERE) ? client.anyNode() : leader;
      client.call(
          asked,
          ApiKeys.FETCH,
          PartitionFetch.VERSION,
          PartitionFetch.request(client.topic(), partition, position),
          this::onAnswer);
    }

    private void again() {
      client.refresh();
      client.after(ClusterClient.RETRY_MS, this::fetch);
    }

    private void onAnswer(@Nullable ApiMessage answer) {
      FetchResponseData.PartitionData data = PartitionFetch.data(answer);
      if (data == null) {
        again();
        return;
      }
      Errors error = Errors.forCode(data.errorCode());
      if (error == Errors.NONE) {
        for (Record record : PartitionFetch.records(data, position)) {
          take(record, data.highWatermark());
        }
        client.after(1, this::fetch);
      } else if (error == Errors.OFFSET_OUT_OF_RANGE
          && histories.get(partition).mayBeDeleted(position)) {
        Integer leader = client.leaderOf(partition);
        Earliest.ask(client, leader == null ? client.anyNode() : leader, partition, this::goOnFrom);
      } else {
        if (!RETRIABLE.contains(error)) {
          histories
              .get(partition)
              .violation("a fetch at %d failed with %s".formatted(position, error));
        }
        again();
      }
    }

    private void goOnFrom(long earliest) {
      position = Math.max(position, earliest);
      furthest = Math.max(furthest, position);
      again();
    }

    private void take(Record record, long highWatermark) {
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

package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Sends Fetch and ListOffsets to any broker, with drawn versions, isolation levels, partitions,
 * offsets and limits. The responses are checked on the wire.
 */
public final class DrawnConsumer {
  private static final int MAX_PAUSE_MS = 600;
  private static final int MAX_BYTES = 5_000;
  private static final int MAX_WAIT_MS = 200;
  private static final int MAX_AGE_MS = 30_000;
  private static final int RECENT_OFFSETS = 20;
  private static final int FETCH_BY_ID_VERSION = 13;
  private static final int FETCH_ZSTD_VERSION = 10;
  private static final int ISOLATION_VERSION = 2;
  private static final int MAX_TIMESTAMP_VERSION = 7;
  private static final int TIERED_VERSION = 9;
  private static final int LAST_FETCHED_EPOCH_VERSION = 12;

  private final ClusterClient client;
  private final SeededRandomness randomness;

  /** By partition, the highest offset seen in a response. */
  private final long[] endOffsets;

  public DrawnConsumer(SimulatedCluster cluster, String topic, int partitions) {
    this.client = new ClusterClient(cluster, "from-" + topic, topic);
    this.randomness = client.randomness();

    this.endOffsets = new long[partitions];
    client.execute(this::next);
  }

  private void next() {
    int first = randomness.nextInt(endOffsets.length);
    Integer leader = client.leaderOf(first);
    List<Integer> partitions =
        IntStream.range(0, endOffsets.length)
            .filter(one -> one == first || randomness.chance(50))
            .boxed()
            .toList();
    if (leader == null) {
      scheduleNext(true);
    } else if (randomness.chance(30)) {
      listOffsets(leader, partitions);
    } else {
      fetch(randomness.chance(50) ? leader : client.anyNode(), partitions);
    }
  }

  private void fetch(int node, List<Integer> partitions) {
    int version = client.anyVersion(ApiKeys.FETCH);
    boolean namesEpoch = version >= LAST_FETCHED_EPOCH_VERSION && randomness.chance(20);
    var topic = new FetchRequestData.FetchTopic();
    if (version >= FETCH_BY_ID_VERSION) {
      topic.setTopicId(client.topicId());
    } else {
      topic.setTopic(client.topic());
    }
    for (int partition : partitions) {
      // Send epochs only to the leader, since only it is sure to have the end offsets of all
      // earlier epochs.
      int epoch =
          namesEpoch && Objects.equals(client.leaderOf(partition), node)
              ? client.epochOf(partition)
              : -1;
      int end = (int) endOffsets[partition];
      int back =
          randomness.nextInt(1 + (randomness.chance(50) ? end : Math.min(end, RECENT_OFFSETS)));
      topic
          .partitions()
          .add(
              new FetchRequestData.FetchPartition()
                  .setPartition(partition)
                  .setFetchOffset(end - back)
                  .setCurrentLeaderEpoch(epoch)
                  .setLastFetchedEpoch(epoch < 0 ? -1 : randomness.nextInt(1 + epoch))
                  .setPartitionMaxBytes(1 + randomness.nextInt(MAX_BYTES)));
    }
    var request =
        new FetchRequestData()
            .setRackId(client.pick(List.of("", "east", "west")))
            .setIsolationLevel((byte) randomness.nextInt(2))
            .setMaxWaitMs(randomness.nextInt(MAX_WAIT_MS))
            .setMinBytes(randomness.nextInt(MAX_BYTES))
            .setMaxBytes(1 + randomness.nextInt(MAX_BYTES))
            .setTopics(List.of(topic));
    client.expect(
        version < FETCH_ZSTD_VERSION ? Set.of(Errors.UNSUPPORTED_COMPRESSION_TYPE) : Set.of());
    client.call(
        node,
        ApiKeys.FETCH,
        version,
        request,
        response -> {
          if (response instanceof FetchResponseData data) {
            data.responses()
                .forEach(one ->
                    one.partitions()
                        .forEach(partition ->
                            updateEndOffset(
                                partition.partitionIndex(), partition.highWatermark())));
          }
          scheduleNext(ResponseErrors.any(response));
        });
  }

  private void listOffsets(int node, List<Integer> partitions) {
    int version = client.anyVersion(ApiKeys.LIST_OFFSETS);
    var topic = new ListOffsetsRequestData.ListOffsetsTopic().setName(client.topic());
    for (int partition : partitions) {
      long timestamp =
          switch (randomness.nextInt(
              version < MAX_TIMESTAMP_VERSION ? 3 : version < TIERED_VERSION ? 4 : 5)) {
            case 0 -> ListOffsetsRequest.EARLIEST_TIMESTAMP;
            case 1 -> ListOffsetsRequest.LATEST_TIMESTAMP;
            case 2 -> client.wallMs() - randomness.nextInt(MAX_AGE_MS);
            case 3 -> ListOffsetsRequest.MAX_TIMESTAMP;
            default ->
                client.pick(
                    List.of(
                        ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP,
                        ListOffsetsRequest.LATEST_TIERED_TIMESTAMP));
          };
      topic
          .partitions()
          .add(
              new ListOffsetsRequestData.ListOffsetsPartition()
                  .setPartitionIndex(partition)
                  .setTimestamp(timestamp));
    }
    var request =
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setIsolationLevel((byte) (version < ISOLATION_VERSION ? 0 : randomness.nextInt(2)))
            .setTopics(List.of(topic));
    client.call(
        node,
        ApiKeys.LIST_OFFSETS,
        version,
        request,
        response -> {
          if (response instanceof ListOffsetsResponseData data) {
            data.topics()
                .forEach(one ->
                    one.partitions()
                        .forEach(partition ->
                            updateEndOffset(partition.partitionIndex(), partition.offset())));
          }
          scheduleNext(ResponseErrors.any(response));
        });
  }

  private void updateEndOffset(int partition, long offset) {
    endOffsets[partition] = Math.max(endOffsets[partition], offset);
  }

  private void scheduleNext(boolean refreshes) {
    if (refreshes) {
      client.refresh();
    }
    client.after(1 + randomness.nextInt(MAX_PAUSE_MS), this::next);
  }
}

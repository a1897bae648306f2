package dev.tidemark.sim.load;

import dev.tidemark.sim.TransactionRequests;
import dev.tidemark.sim.TransactionRequests.Call;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** Writes to and reads from one partition, of records or of a group's offsets. */
final class PartitionScript implements BystanderScript {
  private static final String GROUP = "onlookers";
  private static final String TOPIC = Bystander.TOPIC;
  private static final int LIST_OFFSETS_VERSION = 7;

  private final ClusterClient client;
  private final TopicPartition partition;
  private final List<ApiKeys> steps;
  private int step;
  private long offset;

  /** The steps are sent in turn. The first needs a commit. */
  PartitionScript(ClusterClient client, TopicPartition partition, ApiKeys... steps) {
    this.client = client;
    this.partition = partition;
    this.steps = List.of(steps);
  }

  @Override
  public List<TopicPartition> partitions() {
    return List.of(partition);
  }

  @Override
  public int successesToRecover() {
    return 1;
  }

  @Override
  public Step next(int successes) {
    step = successes % steps.size();
    return new Step(partition, request());
  }

  @Override
  public Result onResponse(@Nullable ApiMessage response) {
    if (ResponseErrors.any(response)) {
      return Result.RETRY;
    }
    offset = Math.max(offset, Requests.producedAt(response));
    return step == 0 ? Result.COMMITTED : Result.SERVED;
  }

  private Call request() {
    return switch (steps.get(step)) {
      case PRODUCE ->
          new Call(Requests.PRODUCE_VERSION, Requests.produce(client, 0, Requests.ACKS_ALL, "k"));
      case LIST_OFFSETS -> new Call(LIST_OFFSETS_VERSION, latestOffset());
      case FETCH -> new Call(PartitionFetch.VERSION, PartitionFetch.request(TOPIC, 0, offset));
      case OFFSET_COMMIT -> new Call(Requests.COMMIT_VERSION, Requests.commit(GROUP, TOPIC, 0, 0));
      default -> new TransactionRequests(GROUP, TOPIC, false).fetchStableOffset(GROUP, 0);
    };
  }

  private static ListOffsetsRequestData latestOffset() {
    var latest = new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    return new ListOffsetsRequestData()
        .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
        .setTopics(List.of(new ListOffsetsTopic().setName(TOPIC).setPartitions(List.of(latest))));
  }
}

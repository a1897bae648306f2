package dev.tidemark.peer;

import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Sends single requests to partitions' leaders, one at a time for each partition. Owned by the data
 * shard.
 */
public final class BrokerRequests {
  private final InterBroker peers;
  private final BrokerQueues<Call> queues;

  private record Call(
      TopicPartition partition, ApiMessage request, Consumer<@Nullable ApiMessage> done) {}

  /** All requests must be of one API, and are sent in {@code version}. */
  public BrokerRequests(InterBroker peers, String purpose, short version) {
    this.peers = peers;
    this.queues = new BrokerQueues<>(peers, purpose, new OneByOne(version));
  }

  /** {@code done} receives null if no response arrived; the request may still have taken effect. */
  public void send(
      TopicPartition partition, ApiMessage request, Consumer<@Nullable ApiMessage> done) {
    TopicImage topic = peers.view().image().topics().getTopic(partition.topic());
    PartitionRegistration state =
        topic == null ? null : topic.partitions().get(partition.partition());
    if (state == null || !state.hasLeader()) {
      done.accept(null);
    } else {
      queues.add(state, new Call(partition, request, done));
    }
  }

  public void stop() {
    queues.stop();
  }

  private record OneByOne(short version) implements BrokerQueues.Codec<Call> {
    @Override
    public ApiMessage request(List<Call> batch) {
      return batch.get(0).request;
    }

    @Override
    public short version(ApiKeys api) {
      return version;
    }

    @Override
    public void onResponse(List<Call> batch, @Nullable ApiMessage response) {
      batch.forEach(call -> call.done.accept(response));
    }

    @Override
    public Object key(Call call) {
      return call.partition;
    }

    @Override
    public Object owner(Call call) {
      return call.partition;
    }
  }
}

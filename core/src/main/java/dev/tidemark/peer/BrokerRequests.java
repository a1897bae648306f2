package dev.tidemark.peer;

import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Sends single requests to other brokers, one at a time to each. Owned by the data shard. */
public final class BrokerRequests {
  private final BrokerQueues<Call> queues;

  private record Call(ApiMessage request, Consumer<@Nullable ApiMessage> done) {}

  /** All requests must be of one API, and are sent in {@code version}. */
  public BrokerRequests(InterBroker peers, String purpose, short version) {
    this.queues = new BrokerQueues<>(peers, purpose, new OneByOne(version));
  }

  /** {@code done} receives null if no response arrived; the request may still have taken effect. */
  public void send(int brokerId, ApiMessage request, Consumer<@Nullable ApiMessage> done) {
    queues.add(brokerId, new Call(request, done));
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
      return call.request.apiKey();
    }
  }
}

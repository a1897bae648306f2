package dev.tidemark.peer;

import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.protocol.PeerConnection;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Batches work for other brokers, in {@link Lanes}. Each request in flight has a connection of its
 * own, because a broker responds in order. Owned by the data shard.
 *
 * @param <T> the type of the queued items
 */
public final class BrokerQueues<T> implements MetadataListener {
  private static final long REQUEST_TIMEOUT_MS = 10_000;

  /** Turns a batch into a request, and its response into results. */
  public interface Codec<T> extends Batching<T> {
    ApiMessage request(List<T> batch);

    short version(ApiKeys api);

    /**
     * Handles the response to a batch. {@code response} is null if no response arrived; the request
     * may still have taken effect.
     */
    void onResponse(List<T> batch, @Nullable ApiMessage response);
  }

  /** Which items may share a request. */
  public interface Batching<T> {
    /** Items of different owners never share a request, and do not wait for each other. */
    default Object owner(T item) {
      return "";
    }

    /** Two items with the same key have one owner, and are sent one after the other. */
    Object key(T item);

    /** Whether {@code item} may be in the request that starts with {@code first}. */
    default boolean canShareRequest(T first, T item) {
      return true;
    }
  }

  private final InterBroker peers;
  private final String clientId;
  private final Codec<T> codec;
  private final Map<Integer, Destination> destinations = new TreeMap<>();
  private boolean stopped;

  /** {@code purpose} is the last part of the client id. */
  public BrokerQueues(InterBroker peers, String purpose, Codec<T> codec) {
    this.peers = peers;
    this.clientId = "broker-" + peers.nodeId() + "-" + purpose;
    this.codec = codec;
    peers.view().addListener(this);
  }

  /** Queues an item for the leader of {@code partition}, on whose ISR the response depends. */
  public void add(PartitionRegistration partition, T item) {
    Destination destination = destinations.computeIfAbsent(partition.leader, Destination::new);
    destination.lanes.add(Arrays.stream(partition.isr).sorted().boxed().toList(), item);
    if (!destination.scheduled) {
      // The delay lets the rest of this event's items join the batch.
      peers.shard().execute(destination::send);
      destination.scheduled = true;
    }
  }

  /**
   * Fails a request to a fenced broker without waiting for its timeout, because that broker's
   * partitions have new leaders.
   */
  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.clusterDelta() != null) {
      peers
          .shard()
          .execute(() -> List.copyOf(destinations.values()).forEach(Destination::closeIfOutdated));
    }
  }

  public void stop() {
    stopped = true;
    List.copyOf(destinations.values()).forEach(Destination::closeIfOutdated);
  }

  private final class Destination {
    private final int brokerId;
    private final Lanes<T> lanes = new Lanes<>(codec);
    private final List<PeerConnection> busy = new ArrayList<>();
    private final ArrayDeque<PeerConnection> idle = new ArrayDeque<>();
    private @Nullable Endpoint connectedTo;
    private boolean scheduled;

    Destination(int brokerId) {
      this.brokerId = brokerId;
    }

    private @Nullable Endpoint endpoint() {
      BrokerRegistration broker = peers.view().image().cluster().broker(brokerId);
      return stopped || broker == null || broker.fenced()
          ? null
          : broker.listeners().get(peers.listener());
    }

    void closeIfOutdated() {
      if (!Objects.equals(connectedTo, endpoint())) {
        connectedTo = endpoint();
        closeIdle();
        List<PeerConnection> old = List.copyOf(busy);
        busy.clear();
        old.forEach(PeerConnection::failAndClose);
      }
    }

    private void closeIdle() {
      while (!idle.isEmpty()) {
        idle.pop().close();
      }
    }

    void send() {
      scheduled = false;
      closeIfOutdated();
      for (Lanes.Batch<T> batch = lanes.poll(); batch != null; batch = lanes.poll()) {
        send(batch);
      }
    }

    private void send(Lanes.Batch<T> batch) {
      Endpoint to = connectedTo;
      if (to == null) {
        new Call(batch, null).finish(null);
        return;
      }
      PeerConnection connection =
          idle.isEmpty()
              ? new PeerConnection(
                  peers.dialer(), peers.shard().timers(), clientId, to.host(), to.port())
              : idle.pop();
      busy.add(connection);
      Call call = new Call(batch, connection);
      ApiMessage request = codec.request(batch.items());
      ApiKeys api = ApiKeys.forId(request.apiKey());
      connection.send(api, codec.version(api), request, REQUEST_TIMEOUT_MS, call);
    }

    /** A request in flight. */
    private final class Call implements PeerConnection.ResponseHandler {
      private final Lanes.Batch<T> batch;
      private final @Nullable PeerConnection connection;

      Call(Lanes.Batch<T> batch, @Nullable PeerConnection connection) {
        this.batch = batch;
        this.connection = connection;
      }

      @Override
      public void onResponse(ApiMessage response) {
        finish(response);
      }

      @Override
      public void onFailed(PeerConnection.Failure failure) {
        // Otherwise the lane's items, and half-open connections, would time out one after another.
        // The callers retry the failed items.
        List<T> overdue = List.of();
        if (failure == PeerConnection.Failure.TIMED_OUT) {
          overdue = lanes.drainBehind(batch);
          closeIdle();
        }
        finish(null);
        codec.onResponse(overdue, null);
      }

      void finish(@Nullable ApiMessage response) {
        // A request that is sent to a muted connection times out, and still takes effect.
        if (response instanceof ProduceResponseData produced && produced.throttleTimeMs() > 0) {
          peers.shard().timers().schedule(produced.throttleTimeMs(), this::release);
        } else {
          peers.shard().execute(this::release);
        }
        codec.onResponse(batch.items(), response);
      }

      private void release() {
        lanes.finish(batch);
        if (connection != null && busy.remove(connection)) {
          idle.push(connection);
        }
        send();
      }
    }
  }
}

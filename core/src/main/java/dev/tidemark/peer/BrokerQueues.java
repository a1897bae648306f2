package dev.tidemark.peer;

import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.protocol.PeerConnection;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Batches work for other brokers, with one connection and at most one request in flight per broker.
 * Owned by the data shard.
 *
 * @param <T> the type of the queued items
 */
public final class BrokerQueues<T> implements MetadataListener {
  private static final long REQUEST_TIMEOUT_MS = 10_000;
  private static final int MAX_BATCH = 1_000;

  /** Turns a batch into a request, and its response into results. */
  public interface Codec<T> {
    ApiMessage request(List<T> batch);

    short version(ApiKeys api);

    /**
     * Handles the response to a batch. {@code response} is null if no response arrived; the request
     * may still have taken effect.
     */
    void onResponse(List<T> batch, @Nullable ApiMessage response);

    /** Two items with the same key never share a request. */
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

  public void add(int brokerId, T item) {
    Destination destination = destinations.computeIfAbsent(brokerId, Destination::new);
    destination.queued.add(item);
    if (!destination.busy) {
      // The delay lets the rest of this event's items join the batch.
      peers.shard().execute(destination::send);
      destination.busy = true;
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

  private final class Destination implements PeerConnection.ResponseHandler {
    private final int brokerId;
    private final ArrayDeque<T> queued = new ArrayDeque<>();
    private List<T> inFlight = List.of();
    private @Nullable PeerConnection connection;
    private @Nullable Endpoint connectedTo;
    private boolean busy;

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
      PeerConnection old = connection;
      if (old != null && !Objects.equals(connectedTo, endpoint())) {
        connection = null;
        old.failAndClose();
      }
    }

    void send() {
      busy = !queued.isEmpty();
      if (!busy) {
        return;
      }
      closeIfOutdated();
      inFlight = takeBatch();
      Endpoint to = endpoint();
      if (to == null) {
        finish(null);
        return;
      }
      if (connection == null) {
        connectedTo = to;

        connection =
            new PeerConnection(
                peers.dialer(), peers.shard().timers(), clientId, to.host(), to.port());
      }
      ApiMessage request = codec.request(inFlight);
      ApiKeys api = ApiKeys.forId(request.apiKey());
      connection.send(api, codec.version(api), request, REQUEST_TIMEOUT_MS, this);
    }

    private List<T> takeBatch() {
      List<T> batch = new ArrayList<>();
      Set<Object> keys = new HashSet<>();
      for (Iterator<T> items = queued.iterator(); items.hasNext() && batch.size() < MAX_BATCH; ) {
        T item = items.next();
        if (keys.add(codec.key(item))
            && (batch.isEmpty() || codec.canShareRequest(batch.get(0), item))) {
          batch.add(item);
          items.remove();
        }
      }
      return batch;
    }

    @Override
    public void onResponse(ApiMessage response) {
      finish(response);
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      // A timeout fails the whole queue; otherwise items with the same key would time out one after
      // another. The callers retry the failed items.
      List<T> overdue = List.of();
      if (failure == PeerConnection.Failure.TIMED_OUT) {
        overdue = List.copyOf(queued);
        queued.clear();
      }
      finish(null);
      codec.onResponse(overdue, null);
    }

    private void finish(@Nullable ApiMessage response) {
      // A request that is sent to a muted connection times out, and still takes effect.
      if (response instanceof ProduceResponseData produced && produced.throttleTimeMs() > 0) {
        peers.shard().timers().schedule(produced.throttleTimeMs(), this::send);
      } else {
        peers.shard().execute(this::send);
      }
      codec.onResponse(inFlight, response);
      inFlight = List.of();
    }
  }
}

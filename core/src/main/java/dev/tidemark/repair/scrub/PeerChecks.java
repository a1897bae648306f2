package dev.tidemark.repair.scrub;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.check.RangeCheck;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.PeerConnection;
import java.util.function.Consumer;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/** Requests scans of other brokers' replicas, one at a time. Owned by the data shard. */
public final class PeerChecks {
  private static final long TIMEOUT_MS = 30_000;

  private final int nodeId;
  private final Shard shard;
  private final MetadataView view;
  private final Dialer dialer;
  private final String listener;
  private @Nullable PeerConnection connection;
  private boolean wasUnsupported;

  /** {@code listener} is the name of the inter-broker listener. */
  public PeerChecks(int nodeId, Shard shard, MetadataView view, Dialer dialer, String listener) {
    this.nodeId = nodeId;
    this.shard = shard;
    this.view = view;
    this.dialer = dialer;
    this.listener = listener;
  }

  /**
   * Calls back, possibly immediately, with the result, or null if the broker or its replica is
   * unavailable.
   */
  void check(int brokerId, CheckQuery query, Consumer<@Nullable RangeCheck> callback) {
    wasUnsupported = false;
    BrokerRegistration broker = view.image().cluster().broker(brokerId);
    Endpoint endpoint = broker == null || broker.fenced() ? null : broker.listeners().get(listener);
    if (endpoint == null) {
      callback.accept(null);
      return;
    }
    connection =
        new PeerConnection(
            dialer,
            shard.timers(),
            "broker-" + nodeId + "-fetcher",
            endpoint.host(),
            endpoint.port());
    connection.send(
        ApiKeys.DESCRIBE_LOG_DIRS,
        CheckField.VERSION,
        CheckField.request(query),
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            close();
            wasUnsupported = CheckField.isSkippedIn(response);
            shard
                .background()
                .run(
                    LocalChecks.QUEUE,
                    () -> CheckField.checkIn(response),
                    Reply.of(callback, unavailable -> callback.accept(null)));
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            close();
            callback.accept(null);
          }
        });
  }

  /** Whether the last check had no result because the broker's release has no checks. */
  boolean wasUnsupported() {
    return wasUnsupported;
  }

  void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}

package dev.tidemark.server.call;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotField;
import dev.tidemark.monitor.SnapshotQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;

/** Fetches a broker's {@link ReplicationSnapshot} over its Kafka port. Calls block. */
public final class SnapshotCall {
  private static final int TIMEOUT_MS = 10_000;

  private SnapshotCall() {}

  /**
   * Fetches all replicas and events. Returns empty if the broker runs Apache Kafka or Tidemark
   * 0.1.0.
   */
  public static Optional<ReplicationSnapshot> fetch(Caller caller, Node broker) throws IOException {
    return fetch(caller, broker, SnapshotQuery.ALL, TIMEOUT_MS);
  }

  /** Fetches all pages of a query, waiting up to {@code timeoutMs} for each. */
  public static Optional<ReplicationSnapshot> fetch(
      Caller caller, Node broker, SnapshotQuery query, int timeoutMs) throws IOException {
    ReplicationSnapshot first = page(caller, broker, query, timeoutMs);
    if (first == null) {
      return Optional.empty();
    }
    List<ReplicaStatus> replicas = new ArrayList<>(first.replicas());
    ReplicationSnapshot page = first;
    while (page.hasMore()) {
      page = page(caller, broker, query.next(page), timeoutMs);
      if (page == null) {
        throw new IOException("its snapshot is incomplete; see its log");
      }
      replicas.addAll(page.replicas());
    }
    return Optional.of(first.withReplicas(replicas));
  }

  private static @Nullable ReplicationSnapshot page(
      Caller caller, Node broker, SnapshotQuery query, int timeoutMs) throws IOException {
    return SnapshotField.snapshotIn(
        caller.call(
            broker.host(),
            broker.port(),
            SnapshotField.request(query),
            SnapshotField.VERSION,
            timeoutMs));
  }
}

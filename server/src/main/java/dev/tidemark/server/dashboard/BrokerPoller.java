package dev.tidemark.server.dashboard;

import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.http.LocalBroker;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots of all brokers in parallel. The local broker is called on its shard, and the
 * others over their Kafka ports.
 */
final class BrokerPoller {
  static final int TIMEOUT_MS = 2_000;

  /**
   * The shorter timeout for a broker that did not respond to the last poll, so that it does not
   * delay the other brokers' results.
   */
  private static final int RETRY_TIMEOUT_MS = 400;

  private final LocalBroker local;
  private final Executor callers;
  private final Set<Integer> unresponsive = ConcurrentHashMap.newKeySet();

  enum State {
    SERVING,
    NO_LEASE,
    NOT_RESPONDING,
    FENCED,
    OLDER_RELEASE
  }

  record Polled(State state, @Nullable ReplicationSnapshot snapshot) {
    /** Whether the broker serves a partition that it leads. */
    boolean serves(TopicPartition led) {
      return snapshot == null ? state == State.OLDER_RELEASE : snapshot.serves(led);
    }

    static Polled of(ReplicationSnapshot snapshot) {
      return new Polled(snapshot.serving() ? State.SERVING : State.NO_LEASE, snapshot);
    }
  }

  BrokerPoller(LocalBroker local, Executor callers) {
    this.local = local;
    this.callers = callers;
  }

  /** Blocks until each broker has responded or timed out. */
  Map<Integer, Polled> poll(ClusterLayout layout, IntFunction<SnapshotQuery> queries) {
    Map<Integer, CompletableFuture<Polled>> pending = new TreeMap<>();
    layout
        .brokers()
        .forEach(broker ->
            pending.put(
                broker.id(), start(broker, layout.address(broker), queries.apply(broker.id()))));
    Map<Integer, Polled> all = new TreeMap<>();
    pending.forEach((id, result) -> all.put(id, result.join()));
    return all;
  }

  static Stream<ReplicationSnapshot> snapshots(Map<Integer, Polled> polled) {
    return polled.values().stream().flatMap(one -> Stream.ofNullable(one.snapshot()));
  }

  private CompletableFuture<Polled> start(
      BrokerRegistration broker, @Nullable Node address, SnapshotQuery query) {
    if (broker.id() == local.config().nodeId()) {
      return local.call(
          TIMEOUT_MS,
          (self, result) ->
              self.replication()
                  .snapshotAllPages(query, snapshot -> result.complete(Polled.of(snapshot))));
    }
    if (broker.fenced() || address == null) {
      unresponsive.remove(broker.id());
      return CompletableFuture.completedFuture(
          new Polled(broker.fenced() ? State.FENCED : State.NOT_RESPONDING, null));
    }
    return CompletableFuture.supplyAsync(() -> call(address, query), callers);
  }

  private Polled call(Node broker, SnapshotQuery query) {
    try {
      return SnapshotCall.fetch(
              local.callers().brokers(),
              broker,
              query,
              unresponsive.remove(broker.id()) ? RETRY_TIMEOUT_MS : TIMEOUT_MS)
          .map(Polled::of)
          .orElse(new Polled(State.OLDER_RELEASE, null));
    } catch (IOException e) {
      unresponsive.add(broker.id());
      return new Polled(State.NOT_RESPONDING, null);
    }
  }
}

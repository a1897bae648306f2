package dev.tidemark.server.node;

import dev.tidemark.metrics.MetricTotals;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeMetrics;
import dev.tidemark.quorum.QuorumMetrics;
import dev.tidemark.server.metrics.ReplicationMetrics;
import dev.tidemark.server.metrics.Scrape;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.s3.S3Stores;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.message.DescribeQuorumResponseData;

/** Collects a running node's metrics in short events on its shards. Blocks the calling thread. */
record NodeScraper(
    Broker broker,
    boolean isBroker,
    List<NettyShard> data,
    NettyShard control,
    NodeNetwork network,
    S3Stores stores) {
  private static final long TIMEOUT_MS = 5_000;

  /**
   * The short timeout for metrics from the control shard. That shard waits for syncs, and a slow
   * disk there must not fail the whole scrape.
   */
  private static final long QUORUM_TIMEOUT_MS = 500;

  void collect(Scrape scrape) throws InterruptedException, ExecutionException, TimeoutException {
    CompletableFuture<Optional<DescribeQuorumResponseData.PartitionData>> quorum =
        new CompletableFuture<>();
    data.forEach(shard -> shard.visit(scrape));
    control.visit(scrape);
    CompletableFuture<Optional<QuorumMetrics>> raft = quorumMetrics();
    control.execute(() -> broker.describeQuorum(quorum::complete));
    if (isBroker) {
      collectBroker(scrape);
    } else {
      await(
          CompletableFuture.runAsync(
              () -> broker.controllerMetrics().visit(scrape), control::execute));
    }
    quorum
        .completeOnTimeout(Optional.empty(), QUORUM_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .get()
        .ifPresent(state -> ReplicationMetrics.addQuorumLag(scrape, state));
    addQuorum(scrape, raft);
  }

  private CompletableFuture<Optional<QuorumMetrics>> quorumMetrics() {
    return CompletableFuture.supplyAsync(broker::quorumMetrics, control::execute);
  }

  private static void addQuorum(Scrape scrape, CompletableFuture<Optional<QuorumMetrics>> raft)
      throws InterruptedException, ExecutionException {
    raft.completeOnTimeout(Optional.empty(), QUORUM_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .get()
        .ifPresent(metrics -> ReplicationMetrics.addQuorum(scrape, metrics));
  }

  /** The mean working time of the shards that serve requests. */
  long meanBusyNs() {
    return isBroker
        ? data.stream().mapToLong(NettyShard::busyNs).sum() / data.size()
        : control.busyNs();
  }

  /**
   * Collects the metrics that are available during startup and shutdown. Without a quorum, startup
   * never completes, and alerts must still see that no controller is active.
   */
  void collectController(Scrape scrape) throws InterruptedException, ExecutionException {
    CompletableFuture.supplyAsync(
            () -> {
              MetricTotals totals = new MetricTotals();
              broker.controllerMetrics().visit(totals);
              return totals;
            },
            control::execute)
        .exceptionally(notOpen -> new MetricTotals())
        .completeOnTimeout(new MetricTotals(), QUORUM_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .get()
        .visit(scrape);
    addQuorum(scrape, quorumMetrics());
  }

  private void collectBroker(Scrape scrape)
      throws InterruptedException, ExecutionException, TimeoutException {
    MetricTotals totals = new MetricTotals();
    for (int i = 0; i < data.size(); i++) {
      collectShard(data.size() == 1 ? scrape : totals, i);
    }
    totals.visit(scrape);
    stores
        .requestCounts()
        .forEach((kind, count) ->
            scrape.counter("tidemark_remote_requests_total", List.of("kind", kind), count));
    network.listeners().forEach(listener -> listener.visit(scrape));
    CompletableFuture<ReplicationSnapshot> snapshot = new CompletableFuture<>();
    data.get(0)
        .execute(() ->
            broker
                .replication()
                .snapshotAllPages(
                    new SnapshotQuery(null, null, Long.MAX_VALUE, true), snapshot::complete));
    ReplicationMetrics.addTo(scrape, await(snapshot));
  }

  private void collectShard(MetricVisitor visitor, int index)
      throws InterruptedException, ExecutionException, TimeoutException {
    Executor shard = data.get(index)::execute;
    NodeMetrics metrics = broker.metrics(index);
    await(
        CompletableFuture.runAsync(
            () -> {
              metrics.visitNode(visitor);
              network.clientNetworks().get(index).visit(visitor);
            },
            shard));
    Optional<String> last = Optional.empty();
    do {
      String after = last.orElse(null);
      last =
          await(
              CompletableFuture.supplyAsync(
                  () -> Optional.ofNullable(metrics.visitTopics(visitor, after)), shard));
    } while (last.isPresent());
  }

  private static <T> T await(CompletableFuture<T> result)
      throws InterruptedException, ExecutionException, TimeoutException {
    return result.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }
}

package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.load.OutageWriter;
import dev.tidemark.sim.load.PartitionFetch;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the power of all nodes while transactions write to topics that do not sync, so that each log
 * loses another tail. Afterward every transactional id must work, no transaction may hang or change
 * its outcome, and completed transactions must be whole.
 *
 * <p>This runs on a cluster of its own, because the other workloads must lose no record.
 */
final class TransactionOutages {
  private static final int MAX_OUTAGES = 3;
  private static final int MAX_LOAD_MS = 3_000;
  private static final int MAX_SYNC_MS = 100;

  /** Longer than any transaction's timeout and any request's delay together. */
  private static final int DRAIN_MS = 12_000;

  private static final Map<String, String> CONFIGS =
      Map.of(
          // Where every record is synced anyway, a marker needs no sync of its own.
          "log.flush.interval.messages", "" + Long.MAX_VALUE,
          "offsets.topic.num.partitions", "1",
          "transaction.state.log.num.partitions", "2",
          "transaction.abort.timed.out.transaction.cleanup.interval.ms", "500");

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final TransactionHistory history;
  private final List<OutageWriter> writers = new ArrayList<>();

  TransactionOutages(long seed, @Nullable Consumer<String> lines) {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("transaction outages");
    this.history = new TransactionHistory(cluster.violations);
  }

  /** Returns the violations, or throws if the cluster does not recover. */
  List<String> run() throws IOException {
    int nodes = randomness.chance(33) ? 1 : 3;
    cluster.formatted(Collections.nCopies(nodes, "broker,controller"), CONFIGS);
    for (ClusterNode node : cluster.all()) {
      node.drawShards(() -> 1 + randomness.nextInt(2));
    }
    cluster.startAll();
    Map<String, String> configs = randomness.chance(25) ? Map.of("flush.messages", "1") : Map.of();
    cluster.requireTopic(TransactionHistory.TOPIC, TransactionHistory.PARTITIONS, nodes, configs);
    for (int i = 0; i < 4; i++) {
      writers.add(new OutageWriter(cluster, "clerk" + i, i % 2 == 0, history));
    }
    for (int left = 1 + randomness.nextInt(MAX_OUTAGES); left > 0; left--) {
      awaitService(writers);
      cutPowerUnderLoad();
    }
    // One application of each transaction version does not come back.
    writers.subList(0, 2).forEach(OutageWriter::stop);
    awaitService(writers.subList(2, 4));
    writers.forEach(OutageWriter::stop);
    cluster.scheduler.runForMs(DRAIN_MS);
    cluster.await("the end of a " + Invariant.HANGING_TRANSACTION.word(), this::isStable);
    verifyRecords();
    cluster.failures().forEach(failure -> cluster.violations.add("a node failed: " + failure));
    return cluster.violations.all();
  }

  private void cutPowerUnderLoad() {
    cluster.all().forEach(node -> node.machine().slowSyncs(randomness.nextInt(MAX_SYNC_MS)));
    cluster.scheduler.runForMs(randomness.nextInt(MAX_LOAD_MS));
    cluster.all().forEach(ClusterNode::powerLoss);
    writers.forEach(OutageWriter::onOutage);
    cluster.all().forEach(node -> node.machine().slowSyncs(0));
    cluster.startAll();
  }

  private void awaitService(List<OutageWriter> active) {
    cluster.await(
        "a commit of each transactional id",
        () -> active.stream().allMatch(writer -> writer.commitsSinceOutage() > 0));
  }

  private boolean isStable() {
    List<Boolean> stable = new ArrayList<>();
    for (ClusterNode node : cluster.all()) {
      requireNonNull(node.insight())
          .forEachReplica(one ->
              stable.add(
                  one.log().lastStableOffset(one.highWatermark()) == one.log().logEndOffset()));
    }
    return !stable.contains(false);
  }

  private List<String> readCommitted(int partition) {
    List<String> keys = new ArrayList<>();
    for (long position = 0, before = -1; position > before; ) {
      var request =
          PartitionFetch.request(TransactionHistory.TOPIC, partition, position)
              .setIsolationLevel(IsolationLevel.READ_COMMITTED.id());
      var sent = cluster.send(1, ClusterNode.PORT, ApiKeys.FETCH, PartitionFetch.VERSION, request);
      cluster.await("a Fetch response", () -> !sent.isPending());
      var delivery =
          history.onFetch(1, position, requireNonNull(PartitionFetch.data(sent.response())));
      keys.addAll(delivery.keys());
      before = position;
      position = delivery.nextOffset();
    }
    return keys;
  }

  private void verifyRecords() {
    Set<String> keys = new HashSet<>();
    for (int partition = 0; partition < TransactionHistory.PARTITIONS; partition++) {
      keys.addAll(readCommitted(partition));
    }
    writers.stream()
        .flatMap(writer -> writer.completedKeys().stream())
        .filter(key -> !keys.contains(key))
        .forEach(key ->
            cluster.violations.add(
                Invariant.LOST_TRANSACTION, key + " of a completed transaction is missing"));
  }
}

package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.TransactionIndex;
import dev.tidemark.testkit.spi.WithContent;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A leader's records below its high watermark, and the outcome of their transactions. */
record LeaderLog(List<WithContent<StoredRecord>> records, TransactionIndex transactions) {
  /**
   * Reads the log, after waiting for a leader and for the markers of decided transactions, unless
   * those markers are held.
   */
  static LeaderLog read(TidemarkCluster cluster, ClusterView view, String topic, int partition) {
    LeaderLog log = readNow(cluster, view, topic, partition);
    if (log.transactions.lastStableOffset() == log.transactions.highWatermark()) {
      return log;
    }
    cluster.transactions().awaitMarkers();
    return readNow(cluster, view, topic, partition);
  }

  private static LeaderLog readNow(
      TidemarkCluster cluster, ClusterView view, String topic, int partition) {
    return cluster
        .waitFor(
            () -> readFrom(cluster.awaitLeader(topic, partition), cluster, view, topic, partition),
            Optional::isPresent,
            "the leader's log of " + topic + "-" + partition)
        .orElseThrow();
  }

  private static Optional<LeaderLog> readFrom(
      int leader, TidemarkCluster cluster, ClusterView view, String topic, int partition) {
    return cluster.call(() -> {
      EngineNode node = cluster.node(leader);
      TransactionIndex index = node.transactionIndex(topic, partition);
      return index == null
          ? Optional.empty()
          : Optional.of(
              new LeaderLog(view.records(node, topic, partition, index.highWatermark()), index));
    });
  }

  /** Returns the records that a {@code read_committed} consumer reads. */
  List<WithContent<StoredRecord>> readCommitted() {
    return records.stream()
        .filter(one -> one.record().offset() < transactions.lastStableOffset())
        .filter(one -> !transactions.isAborted(one.record()))
        .toList();
  }

  List<WithContent<StoredRecord>> aborted() {
    return records.stream().filter(one -> transactions.isAborted(one.record())).toList();
  }

  /** The values of {@link #readCommitted} by offset, without tombstones. */
  <T> Map<Long, T> values(String topic, Decoder<T> decoder) {
    Map<Long, T> values = new LinkedHashMap<>();
    for (WithContent<StoredRecord> one : readCommitted()) {
      byte[] bytes = one.content().value();
      try {
        if (bytes != null) {
          values.put(one.record().offset(), decoder.decode(topic, bytes));
        }
      } catch (Exception e) {
        throw new AssertionError(
            "%s: cannot decode the value at offset %d: %s"
                .formatted(topic, one.record().offset(), e),
            e);
      }
    }
    return values;
  }
}

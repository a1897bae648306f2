package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.ReplicaHealth;
import dev.tidemark.sim.check.TransactionHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** The transactional clients of a simulation. They start when this is constructed. */
public final class TransactionWorkload {
  private final List<TransactionalWriter> writers;
  private final Processor processor;
  private final List<CommittedReader> readers = new ArrayList<>();
  private final RepeatedBrokerRequests repeater;
  private @Nullable TopicChanges pruner;

  /**
   * Starts the clients. With {@code version2}, clients of the old and the new transaction protocol
   * run side by side.
   */
  public TransactionWorkload(
      SimulatedCluster cluster, TransactionHistory history, boolean version2) {
    // Without a drawn ending, these ids use both partitions of __transaction_state.
    this.writers =
        List.of(
            new TransactionalWriter(cluster, "teller1", false, history),
            new TransactionalWriter(cluster, "teller2", version2, history));
    boolean processorVersion2 = version2 && cluster.randomness("processor").chance(50);
    this.processor =
        new Processor(cluster, TransactionHistory.COPYING_GROUP, processorVersion2, history);
    for (int partition = 0; partition < TransactionHistory.PARTITIONS; partition++) {
      readers.add(new CommittedReader(cluster, partition, history));
    }
    this.repeater = new RepeatedBrokerRequests(cluster);
    cluster.tap(repeater);
  }

  /** Starts deleting the older records of one partition, even inside open transactions. */
  public void deleteRecords(SimulatedCluster cluster) {
    pruner =
        new TopicChanges(
            cluster,
            TransactionHistory.TOPIC,
            List.of(TransactionHistory.PRUNED_PARTITION),
            List.of(TopicChanges.Change.DELETE_RECORDS));
  }

  /** Declares that partitions may expire a producer between its transactions. */
  public void expectExpiry() {
    writers.forEach(TransactionalApp::expectExpiry);
    processor.expectExpiry();
  }

  /** Stops the clients' misbehavior. */
  public void quiesce() {
    writers.forEach(TransactionalApp::quiesce);
    processor.quiesce();
    repeater.stop();
    if (pruner != null) {
      pruner.stop();
    }
  }

  /**
   * What each writer needs: its own state partition, and every data partition, since it draws them
   * and cannot go on before each has its marker.
   */
  public List<Supplier<List<TopicPartition>>> needsOfCommits(ReplicaHealth health) {
    return writers.stream()
        .<Supplier<List<TopicPartition>>>map(writer -> () -> needsOf(writer, health))
        .toList();
  }

  private static List<TopicPartition> needsOf(TransactionalWriter writer, ReplicaHealth health) {
    List<TopicPartition> needs = new ArrayList<>();
    needs.add(health.partitionFor(Topic.TRANSACTION_STATE_TOPIC_NAME, writer.id()));
    for (int i = 0; i < TransactionHistory.PARTITIONS; i++) {
      needs.add(new TopicPartition(TransactionHistory.TOPIC, i));
    }
    return needs;
  }

  /** Lets the writers finish. */
  public void finish() {
    writers.forEach(TransactionalWriter::finish);
  }

  public boolean isWritten() {
    return writers.stream().allMatch(TransactionalWriter::isFinished);
  }

  public boolean isRead() {
    return readers.stream().allMatch(CommittedReader::isAtEnd);
  }
}

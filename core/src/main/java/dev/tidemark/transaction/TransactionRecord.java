package dev.tidemark.transaction;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionState;

/**
 * The state of one transactional id, as stored in a record of {@code __transaction_state}. The
 * methods return the next state; {@link TransactionRules} decides which transitions are allowed.
 *
 * @param partitions the partitions in the current transaction, sorted
 * @param startMs when the transaction started, on the wall clock; -1 before the first transaction
 * @param bumpsEpoch whether the transaction uses transaction version 2, in which ending it bumps
 *     the producer epoch
 */
record TransactionRecord(
    ProducerIdentity producer,
    TransactionState state,
    List<TopicPartition> partitions,
    int timeoutMs,
    long startMs,
    long updateMs,
    boolean bumpsEpoch) {
  private static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /** The state after InitProducerId. */
  static TransactionRecord empty(ProducerIdentity producer, int timeoutMs, long nowMs) {
    return new TransactionRecord(
        producer, TransactionState.EMPTY, List.of(), timeoutMs, -1, nowMs, false);
  }

  boolean isOngoing() {
    return state == TransactionState.ONGOING;
  }

  /** Whether the outcome is decided, but some markers may be missing. */
  boolean isPrepared() {
    return state == TransactionState.PREPARE_COMMIT || state == TransactionState.PREPARE_ABORT;
  }

  boolean isCommit() {
    return state == TransactionState.PREPARE_COMMIT || state == TransactionState.COMPLETE_COMMIT;
  }

  boolean contains(TopicPartition partition) {
    return Collections.binarySearch(partitions, partition, ORDER) >= 0;
  }

  static List<TopicPartition> sorted(Stream<TopicPartition> partitions) {
    return partitions.distinct().sorted(ORDER).toList();
  }

  TransactionRecord withPartitions(List<TopicPartition> added, boolean version2, long nowMs) {
    return new TransactionRecord(
        producer.inUse(),
        TransactionState.ONGOING,
        sorted(Stream.concat(partitions.stream(), added.stream())),
        timeoutMs,
        isOngoing() ? startMs : nowMs,
        nowMs,
        version2);
  }

  /**
   * The state after the decision to commit or abort. {@code marker} is the identity that the
   * markers carry.
   */
  TransactionRecord prepared(
      boolean commit, ProducerIdentity marker, boolean version2, long nowMs) {
    return new TransactionRecord(
        marker,
        commit ? TransactionState.PREPARE_COMMIT : TransactionState.PREPARE_ABORT,
        partitions,
        timeoutMs,
        isOngoing() ? startMs : nowMs,
        nowMs,
        version2);
  }

  TransactionRecord completed(long nowMs) {
    return new TransactionRecord(
        producer.afterMarkers(),
        isCommit() ? TransactionState.COMPLETE_COMMIT : TransactionState.COMPLETE_ABORT,
        List.of(),
        timeoutMs,
        startMs,
        nowMs,
        bumpsEpoch);
  }
}

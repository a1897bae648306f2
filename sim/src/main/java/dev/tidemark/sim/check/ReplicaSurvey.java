package dev.tidemark.sim.check;

import dev.tidemark.log.EvictedProducers;
import dev.tidemark.log.LogId;
import dev.tidemark.log.PartitionLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/** Queries the open replicas of all nodes, for the checks at the end of a run. */
public final class ReplicaSurvey {
  private final Supplier<Stream<ReplicaTracker>> all;
  private final CommittedMetadata metadata;
  private final Violations violations;

  ReplicaSurvey(
      Supplier<Stream<ReplicaTracker>> all, CommittedMetadata metadata, Violations violations) {
    this.all = all;
    this.metadata = metadata;
    this.violations = violations;
  }

  Stream<ReplicaTracker> replicas(String topic, int partition) {
    return all.get()
        .filter(one -> one.model.id.topic().equals(topic) && one.model.id.partition() == partition);
  }

  /** Partitions with too few in-sync or eligible replicas, in which two logs have diverged. */
  public List<LogId> offlineAndDiverged() {
    return metadata.withoutEnoughEligibleReplicas().stream().filter(this::hasDiverged).toList();
  }

  private boolean hasDiverged(LogId id) {
    List<PartitionLog> logs = replicas(id.topic(), id.partition()).map(one -> one.log).toList();
    for (PartitionLog one : logs) {
      long last = one.logEndOffset() - 1;
      for (PartitionLog other : logs) {
        if (last >= Math.max(one.logStartOffset(), other.logStartOffset())
            && last < other.logEndOffset()
            && one.epochForOffset(last) != other.epochForOffset(last)) {
          return true;
        }
      }
    }
    return false;
  }

  /** The highest log start offset among the replicas of a partition. */
  public long startOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logStartOffset())
        .max()
        .orElse(0);
  }

  /** The highest log end offset among the replicas of a partition. */
  public long endOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logEndOffset())
        .max()
        .orElse(0);
  }

  /** The lowest log start offset among the replicas of a partition. */
  public long lowestStartOffset(String topic, int partition) {
    return replicas(topic, partition)
        .mapToLong(replica -> replica.log.logStartOffset())
        .min()
        .orElse(0);
  }

  /** Whether every replica's high watermark has reached its LEO. */
  public boolean isFullyCommitted() {
    return all.get().allMatch(one -> one.replica.highWatermark() == one.log.logEndOffset());
  }

  /** The replicas of the transactional topics whose LSO is below their LEO. */
  public List<String> unstable() {
    return Stream.concat(
            IntStream.range(0, TransactionHistory.PARTITIONS)
                .boxed()
                .flatMap(i -> replicas(TransactionHistory.TOPIC, i)),
            replicas(Topic.GROUP_METADATA_TOPIC_NAME, 0))
        .filter(
            one -> one.log.lastStableOffset(one.replica.highWatermark()) < one.log.logEndOffset())
        .map(
            one ->
                one.log.id()
                    + " from offset "
                    + one.log.lastStableOffset(one.replica.highWatermark()))
        .toList();
  }

  /**
   * Checks that the replicas of a partition have the same producer state. Call once they all have
   * the same log. A replica that has evicted producers may lack some.
   */
  public void compareProducers(String topic, int partition, Predicate<Long> candidates) {
    List<PartitionLog> evicting =
        replicas(topic, partition).map(one -> one.log).filter(ReplicaSurvey::hasEvicted).toList();
    Predicate<Long> producerIds =
        candidates.and(id -> evicting.stream().allMatch(log -> log.producers().contains(id)));
    Map<List<String>, Integer> known = new LinkedHashMap<>();
    replicas(topic, partition)
        .forEach(one -> known.putIfAbsent(producers(one.log, producerIds), one.nodeId));
    if (known.size() > 1) {
      violations.add(
          Invariant.SAME_PRODUCERS, "%s-%d: by node %s".formatted(topic, partition, known));
    }
  }

  private static boolean hasEvicted(PartitionLog log) {
    try {
      return log.dir().exists(EvictedProducers.FILE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> producers(PartitionLog log, Predicate<Long> producerIds) {
    return log.producers().entries().stream()
        .filter(one -> producerIds.test(one.producerId()))
        .map(one -> one.producerId() + "/" + one.epoch() + " to " + one.lastSequence())
        .sorted()
        .toList();
  }
}

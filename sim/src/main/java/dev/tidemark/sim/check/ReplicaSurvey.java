package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.PartitionReplica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/** Queries the open replicas of all nodes, for the checks at the end of a run. */
public final class ReplicaSurvey {
  private final Supplier<Stream<ReplicaTracker>> all;
  private final ToLongFunction<LogId> purgedEndOffsets;
  private final CommittedMetadata metadata;
  private final Violations violations;

  ReplicaSurvey(
      Supplier<Stream<ReplicaTracker>> all,
      ToLongFunction<LogId> purgedEndOffsets,
      CommittedMetadata metadata,
      Violations violations) {
    this.all = all;
    this.purgedEndOffsets = purgedEndOffsets;
    this.metadata = metadata;
    this.violations = violations;
  }

  Stream<ReplicaTracker> replicas(String topic, int partition) {
    return all.get()
        .filter(one -> one.model.id.topic().equals(topic) && one.model.id.partition() == partition);
  }

  /** Whether a replica has compacted away the marker of the transaction that has this offset. */
  public boolean hasPurgedMarker(String topic, int partition, long offset) {
    return replicas(topic, partition)
        .anyMatch(one ->
            one.model.committed.between(offset, offset + 1).stream()
                .anyMatch(
                    batch -> batch.span != null && one.contents.lacksExpiredMarker(batch.span)));
  }

  /** Partitions with too few in-sync or eligible replicas, in which two logs have diverged. */
  public List<LogId> offlineAndDiverged() {
    return metadata.withoutEnoughEligibleReplicas().stream().filter(this::hasDiverged).toList();
  }

  private boolean hasDiverged(LogId id) {
    List<PartitionLog> logs = replicas(id.topic(), id.partition()).map(one -> one.log).toList();
    return logs.stream()
        .anyMatch(one -> logs.stream().anyMatch(other -> divergingOffset(one, other) >= 0));
  }

  /** The first offset that two logs have in different leader epochs; -1 if there is none. */
  private static long divergingOffset(PartitionLog one, PartitionLog other) {
    return LongStream.range(
            Math.max(one.logStartOffset(), other.logStartOffset()),
            Math.min(one.logEndOffset(), other.logEndOffset()))
        .filter(
            offset -> one.epochs().epochForOffset(offset) != other.epochs().epochForOffset(offset))
        .findFirst()
        .orElse(-1);
  }

  /**
   * Checks that an offline partition with diverged logs needs an operator. It does not if one
   * replica has the latest epoch, and is the only one whose high watermark has passed the
   * divergence.
   */
  public void requireUndecidable(LogId id, int assigned) {
    List<ReplicaTracker> replicas =
        replicas(id.topic(), id.partition()).filter(ReplicaTracker::serves).toList();
    for (ReplicaTracker one : replicas) {
      if (replicas.size() == assigned
          && replicas.stream().allMatch(other -> supersedes(one, other))) {
        violations.add(
            Invariant.CLEAN_ELECTION,
            "%s is offline, although node %d provably has all committed records"
                .formatted(id, one.nodeId));
      }
    }
  }

  private static boolean supersedes(ReplicaTracker one, ReplicaTracker other) {
    long offset = divergingOffset(one.log, other.log);
    return offset < 0
        ? one.log.logEndOffset() >= other.log.logEndOffset()
            && one.log.logStartOffset() < other.log.logEndOffset()
        : one.replica.highWatermark() > offset
            && other.replica.highWatermark() <= offset
            && one.log.epochs().epochForOffset(one.log.logEndOffset() - 1)
                > other.log.epochs().epochForOffset(other.log.logEndOffset() - 1);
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
        .map(one ->
            one.log.id() + " from offset " + one.log.lastStableOffset(one.replica.highWatermark()))
        .toList();
  }

  /** The replicas that have no vote on a part of their log, because they copied it. */
  public List<String> unconfirmedCopies() {
    return all.get()
        .filter(one -> {
          PartitionReplica role = one.replica.role();
          // An empty log has nothing to vote on, and is compared only once it has a record.
          return role != null && role.marks().copied().endOffset() > 0 && one.log.sizeInBytes() > 0;
        })
        .map(one -> one.log.id() + " on node " + one.nodeId)
        .toList();
  }

  /**
   * Whether a copy cannot be compared yet, because a replica's cleaner has not reached its mark.
   */
  public boolean hasCopyBehindItsMark() {
    return all.get()
        .filter(one -> one.log.manifest().loaded().copied().endOffset() > one.log.logStartOffset())
        .flatMap(copy -> replicas(copy.log.id().topic(), copy.log.id().partition()))
        .map(one -> one.log)
        .anyMatch(log ->
            log.config().compact()
                && !log.manifest().loaded().compaction().isApplied(log.logStartOffset()));
  }

  /** The partitions that have an open replica. */
  public List<LogId> partitions() {
    return all.get().map(one -> one.model.id).distinct().toList();
  }

  public boolean haveSameEnd(LogId id) {
    return replicas(id.topic(), id.partition())
            .map(one -> one.log.logEndOffset())
            .distinct()
            .count()
        <= 1;
  }

  /**
   * Checks that the replicas of a partition have the same producer state. Call while they have the
   * same log end offset. A replica may lack the producers that it has evicted or expired.
   */
  public void compareProducers(LogId id, boolean mayExpire) {
    List<ReplicaTracker> replicas = replicas(id.topic(), id.partition()).toList();
    if (replicas.isEmpty()) {
      return; // the topic was deleted meanwhile
    }
    CommittedLog model = replicas.get(0).model.committed;
    Set<Long> compared = new TreeSet<>();
    replicas.forEach(
        one -> one.log.producers().entries().forEach(entry -> compared.add(entry.producerId())));
    compared.removeAll(
        model.producersLostInCopies(
            startOffset(id.topic(), id.partition()), purgedEndOffsets.applyAsLong(id)));
    for (ReplicaTracker one : replicas) {
      if (mayExpire || hasEvicted(one.log)) {
        compared.removeIf(producerId -> !one.log.producers().contains(producerId));
      }
    }
    // A marker recreates an expired producer's state without its sequence number.
    boolean hasSequences = !mayExpire || model.spans().isEmpty();
    Map<List<String>, Integer> known = new LinkedHashMap<>();
    replicas.forEach(
        one -> known.putIfAbsent(producers(one.log, compared, hasSequences), one.nodeId));
    if (known.size() > 1) {
      violations.add(Invariant.SAME_PRODUCERS, "%s: by node %s".formatted(id, known));
    }
  }

  private static boolean hasEvicted(PartitionLog log) {
    return log.manifest().loaded().evicted().offset() >= 0;
  }

  private static List<String> producers(
      PartitionLog log, Set<Long> producerIds, boolean hasSequences) {
    return log.producers().entries().stream()
        .filter(one -> producerIds.contains(one.producerId()))
        .map(one ->
            one.producerId()
                + "/"
                + one.epoch()
                + (hasSequences ? " to " + one.lastSequence() : ""))
        .sorted()
        .toList();
  }
}

package dev.tidemark.partition.request;

import dev.tidemark.env.Clock;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.PartitionLeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the rejected batches of idempotent producers (KIP-98) until they are retried, to keep
 * later batches from overtaking them.
 *
 * <p>A log accepts any sequence from an unknown producer, because it may have expired that
 * producer's state. Suppose that a producer's first batches are in flight and only the first is
 * rejected, because the partition was under min ISR or had no leader yet. The second would be
 * accepted as the producer's start, and the retried first batch would be written after it. So the
 * second is rejected too, and the producer resends both in order.
 *
 * <p>Keeps only the newest {@value #CAPACITY} entries; Kafka's brokers keep none. Owned by one
 * shard.
 */
final class RejectedSequences {
  static final int CAPACITY = 1_000;

  /** How long a batch may be in flight: twice the clients' default request timeout. */
  private static final long IN_FLIGHT_MS = 60_000;

  /** The most batches that an idempotent producer has in flight. */
  private static final int MAX_IN_FLIGHT = 5;

  private final Clock clock;

  /** Ascending in both sequence and time, so each is the lowest of those since its predecessor. */
  private final Map<Key, List<Rejection>> rejections = new LinkedHashMap<>();

  private final BatchHeader header = new BatchHeader();

  /**
   * Identifies a producer's writes to a partition.
   *
   * @param topic the name or the id, whichever the producer's requests use
   */
  private record Key(Object topic, int partition, long producerId, short epoch) {}

  private record Rejection(int sequence, long batchTimestampMs, long atMs) {}

  RejectedSequences(Clock clock) {
    this.clock = clock;
  }

  /** Records a rejected batch that may be retried. */
  void onRejected(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!hasProducerId(records, at) || (topic instanceof String name && !Topic.isValid(name))) {
      return; // an invalid topic name may be arbitrarily long
    }
    remember(key(topic, partition), header.baseSequence(), header.maxTimestampMs());
  }

  /**
   * Like {@link #onRejected}, for another shard, which must not touch the batch's buffer. Null if
   * the batch has no producer id.
   */
  static @Nullable Consumer<RejectedSequences> rejectionOf(ProduceBatch batch) {
    ByteBuffer records = batch.records();
    BatchHeader header = new BatchHeader();
    if (records == null || !hasProducerId(header, records, records.position())) {
      return null;
    }
    Key key =
        new Key(batch.topicKey(), batch.partition(), header.producerId(), header.producerEpoch());
    int sequence = header.baseSequence();
    long timestampMs = header.maxTimestampMs();
    return sequences -> sequences.remember(key, sequence, timestampMs);
  }

  /**
   * Returns the action to run if an appended batch is not acknowledged. A producer's first batch
   * then counts as rejected, because a truncation may remove it together with the producer's state.
   */
  Runnable ifUnacknowledged(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!hasProducerId(records, at) || header.baseSequence() != 0) {
      return () -> {};
    }
    Key key = key(topic, partition);
    long timestampMs = header.maxTimestampMs();
    return () -> remember(key, 0, timestampMs);
  }

  /** An old rejection gives way to a new one, since its retry may have gone to another leader. */
  private void remember(Key key, int sequence, long batchTimestampMs) {
    List<Rejection> kept = rejections.computeIfAbsent(key, any -> new ArrayList<>(1));
    kept.removeIf(old -> old.sequence >= sequence || ageMs(old) >= IN_FLIGHT_MS);
    kept.add(new Rejection(sequence, batchTimestampMs, clock.monotonicMs()));
    if (kept.size() > 1 + MAX_IN_FLIGHT) {
      kept.remove(1); // keeps the lowest, and the newest pipeline of batches
    }
    if (rejections.size() > CAPACITY) {
      rejections.remove(rejections.keySet().iterator().next());
    }
  }

  /**
   * Returns the rejection if the log must not accept this batch as its producer's first; otherwise
   * null.
   */
  @Nullable AppendRejectedException checkOrder(
      Object topic, int partition, @Nullable ByteBuffer records, int at, PartitionLeader leader) {
    if (!hasProducerId(records, at)
        || header.baseSequence() <= 0
        || leader.link().state() != TopicLink.State.WRITABLE // it has a more telling rejection
        || leader.log().producers().contains(header.producerId())) {
      return null;
    }
    Rejection rejection = lowest(key(topic, partition), leader);
    int rejectedSequence = rejection == null ? Integer.MAX_VALUE : rejection.sequence;
    if (rejectedSequence < header.baseSequence()) {
      // A sequence error can be fatal if this batch is in order.
      return new AppendRejectedException(
          rejection != null && mayHaveBeenAccepted(rejection, leader)
              ? Errors.NOT_LEADER_OR_FOLLOWER
              : Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "An earlier batch of this producer for "
              + leader.log().id()
              + " was rejected and has not been retried on this broker yet.");
    }
    // After a leader change, the producer's earlier batches may have gone to the old leader, so
    // this batch is rejected once. Its retry is accepted, since clients retry a batch only after
    // all earlier ones.
    if (rejectedSequence > header.baseSequence() && leader.tookOverWithin(IN_FLIGHT_MS)) {
      return new AppendRejectedException(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "The leader of "
              + leader.log().id()
              + " has changed and has no earlier batch of this producer; retry in sequence order.");
    }
    return null;
  }

  /**
   * Whether an earlier leader may have accepted the retry, although the log has no such producer. A
   * promotion removes producers, and they expire by their batches' timestamps, which may be older
   * than the rejection. A sequence above 0 suggests that the log has already dropped this producer.
   */
  private boolean mayHaveBeenAccepted(Rejection rejection, PartitionLeader leader) {
    long expiredUpToMs = clock.wallMs() - leader.log().config().producerIdExpirationMs();
    return leader.isEpochYoungerThan(ageMs(rejection))
        && (rejection.sequence > 0
            || leader.link().isPromoted()
            || rejection.batchTimestampMs <= expiredUpToMs);
  }

  private @Nullable Rejection lowest(Key key, PartitionLeader leader) {
    List<Rejection> kept = rejections.get(key);
    if (kept != null && kept.removeIf(old -> isObsolete(old, leader)) && kept.isEmpty()) {
      rejections.remove(key);
    }
    return kept == null || kept.isEmpty() ? null : kept.get(0);
  }

  /**
   * An earlier leader may have accepted the retry, and the producer may have expired since. It
   * would then never send that batch again. A recent rejection outlasts an election, since the
   * batches behind it may still arrive, even twice.
   */
  private boolean isObsolete(Rejection rejection, PartitionLeader leader) {
    long ageMs = ageMs(rejection);
    return ageMs >= Math.min(IN_FLIGHT_MS, leader.log().config().producerIdExpirationMs())
        && leader.isEpochYoungerThan(ageMs);
  }

  private long ageMs(Rejection rejection) {
    return clock.monotonicMs() - rejection.atMs;
  }

  /** Records that a batch was appended or was a duplicate. */
  void onAppended(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!rejections.isEmpty() && hasProducerId(records, at)) {
      rejections.remove(key(topic, partition));
    }
  }

  int size() {
    return rejections.size();
  }

  private boolean hasProducerId(@Nullable ByteBuffer records, int at) {
    return hasProducerId(header, records, at);
  }

  private static boolean hasProducerId(BatchHeader header, @Nullable ByteBuffer records, int at) {
    return records != null
        && records.limit() - at >= BatchHeader.SIZE
        && header.wrap(records, at).magic() == BatchHeader.MAGIC_V2
        && header.hasProducerId();
  }

  private Key key(Object topic, int partition) {
    return new Key(topic, partition, header.producerId(), header.producerEpoch());
  }
}

package dev.tidemark.partition;

import dev.tidemark.log.RefusedAppend;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.replica.PartitionLeader;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The batches of idempotent producers (KIP-98) that were refused here and have not come again. A
 * log takes any sequence of a producer that it does not know, for it may have forgotten it. Where a
 * producer's first batches are on their way and only the first of them is refused, because the
 * in-sync replicas were too few then or the leader was not yet elected, the next one would be taken
 * for the beginning, and the first one would be written after it. So that one is refused as well;
 * producers send both again, in order.
 *
 * <p>Keeps the newest {@value #CAPACITY} and forgets older ones, as Kafka's brokers forget all.
 * Belongs to one shard.
 */
final class RejectedSequences {
  static final int CAPACITY = 1_000;

  /**
   * How long a batch may be in flight to the previous leader: twice the clients' default request
   * timeout.
   */
  private static final long IN_FLIGHT_MS = 60_000;

  private final Map<Key, Integer> lowest = new LinkedHashMap<>();
  private final BatchHeader header = new BatchHeader();

  /**
   * Who wrote where.
   *
   * @param topic a name or an id, as the producer's requests have it
   */
  private record Key(Object topic, int partition, long producerId, short epoch) {}

  /** A batch was not appended, and may come again. */
  void refused(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!isOfProducer(records, at) || (topic instanceof String name && !Topic.isValid(name))) {
      return; // what can be no topic is not kept: its name may be long
    }
    remember(key(topic, partition), header.baseSequence());
  }

  /**
   * The same as {@link #refused} for another shard, which must not touch the batch's buffer. Null
   * if the batch has no producer id.
   */
  static @Nullable Consumer<RejectedSequences> rejectionOf(ProduceBatch batch) {
    ByteBuffer records = batch.records();
    BatchHeader header = new BatchHeader();
    if (records == null || !isOfProducer(header, records, records.position())) {
      return null;
    }
    Key key =
        new Key(batch.topicKey(), batch.partition(), header.producerId(), header.producerEpoch());
    int sequence = header.baseSequence();
    return sequences -> sequences.remember(key, sequence);
  }

  /**
   * What to run if a batch that was appended is not acknowledged after all. A producer's first one
   * counts as refused then: it may be cut off, and the log forgets the producer with it.
   */
  Runnable ifUnacknowledged(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!isOfProducer(records, at) || header.baseSequence() != 0) {
      return () -> {};
    }
    Key key = key(topic, partition);
    return () -> remember(key, 0);
  }

  private void remember(Key key, int sequence) {
    lowest.merge(key, sequence, Math::min);
    if (lowest.size() > CAPACITY) {
      lowest.remove(lowest.keySet().iterator().next());
    }
  }

  /** Why the log must not take this batch as the first one of its producer; null if it may. */
  @Nullable RefusedAppend checkOrder(
      Object topic, int partition, @Nullable ByteBuffer records, int at, PartitionLeader leader) {
    if (!isOfProducer(records, at)
        || header.baseSequence() <= 0
        || leader.log().producers().contains(header.producerId())) {
      return null;
    }
    int refused = lowest.getOrDefault(key(topic, partition), Integer.MAX_VALUE);
    if (refused < header.baseSequence()) {
      return new RefusedAppend(
          Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "An earlier batch of this producer for "
              + leader.log().id()
              + " was refused and has not come again.");
    }
    // Clients retry a batch only after all earlier ones, so a second attempt is in order.
    if (refused > header.baseSequence() && leader.tookOverWithin(IN_FLIGHT_MS)) {
      return new RefusedAppend(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "The leader of "
              + leader.log().id()
              + " has changed and has no earlier batch of this producer; retry in sequence order.");
    }
    return null;
  }

  /** A batch was appended, or had been before. */
  void appended(Object topic, int partition, @Nullable ByteBuffer records, int at) {
    if (!lowest.isEmpty() && isOfProducer(records, at)) {
      lowest.remove(key(topic, partition));
    }
  }

  int size() {
    return lowest.size();
  }

  private boolean isOfProducer(@Nullable ByteBuffer records, int at) {
    return isOfProducer(header, records, at);
  }

  private static boolean isOfProducer(BatchHeader header, @Nullable ByteBuffer records, int at) {
    return records != null
        && records.limit() - at >= BatchHeader.SIZE
        && header.wrap(records, at).magic() == BatchHeader.MAGIC_V2
        && header.hasProducerId();
  }

  private Key key(Object topic, int partition) {
    return new Key(topic, partition, header.producerId(), header.producerEpoch());
  }
}

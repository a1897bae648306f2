package dev.tidemark.sim.load;

import dev.tidemark.sim.check.ShareHistory;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;

/** The offsets that a share consumer has acquired from one broker, and its decisions about them. */
final class HeldRecords {
  private static final byte GAP = 0;

  /** Consecutive offsets of a partition. {@code records} has those that were delivered. */
  private record Range(int partition, long first, long last, Set<Long> records) {}

  /** An acknowledgement of one range. */
  record Ack(
      int partition,
      long first,
      long last,
      List<Byte> types,
      SortedMap<Long, AcknowledgeType> decisions) {}

  private final ShareHistory history;
  private final SeededRandomness randomness;
  private final List<Range> ranges = new ArrayList<>();

  HeldRecords(ShareHistory history, SeededRandomness randomness) {
    this.history = history;
    this.randomness = randomness;
  }

  boolean isEmpty() {
    return ranges.isEmpty();
  }

  void clear() {
    ranges.clear();
  }

  void add(ShareHistory.Call call, PartitionData data) {
    for (var acquired : data.acquiredRecords()) {
      Set<Long> delivered = new HashSet<>();
      for (RecordBatch batch : ((Records) data.records()).batches()) {
        if (batch.lastOffset() >= acquired.firstOffset()
            && batch.baseOffset() <= acquired.lastOffset()) {
          for (Record record : batch) {
            if (record.offset() >= acquired.firstOffset()
                && record.offset() <= acquired.lastOffset()) {
              history.onDelivered(
                  call, data.partitionIndex(), record.offset(), acquired.deliveryCount(), batch);
              if (!batch.isControlBatch()) {
                delivered.add(record.offset());
              }
            }
          }
        }
      }
      ranges.add(
          new Range(
              data.partitionIndex(), acquired.firstOffset(), acquired.lastOffset(), delivered));
    }
  }

  /** Renews all locks, and keeps the ranges. */
  List<Ack> renew() {
    return ranges.stream().map(range -> ack(range, offset -> AcknowledgeType.RENEW, true)).toList();
  }

  /** Decides about all records, or forgets some so that their locks expire. */
  List<Ack> decide(boolean acceptsAll) {
    List<Ack> acks = new ArrayList<>();
    for (Range range : ranges) {
      AcknowledgeType common = acceptsAll ? AcknowledgeType.ACCEPT : drawType();
      boolean isMixed = !acceptsAll && randomness.chance(20);
      boolean hasFailure = range.records.stream().anyMatch(history::fails);
      if (acceptsAll || !randomness.chance(2)) {
        acks.add(
            ack(
                range,
                offset ->
                    history.fails(offset) ? AcknowledgeType.RELEASE : isMixed ? drawType() : common,
                !isMixed && !hasFailure && range.records.size() == range.last - range.first + 1));
      }
    }
    ranges.clear();
    return acks;
  }

  private AcknowledgeType drawType() {
    return randomness.chance(85)
        ? AcknowledgeType.ACCEPT
        : randomness.chance(75) ? AcknowledgeType.RELEASE : AcknowledgeType.REJECT;
  }

  private Ack ack(Range range, LongFunction<AcknowledgeType> decision, boolean isUniform) {
    SortedMap<Long, AcknowledgeType> decisions = new TreeMap<>();
    List<Byte> types = new ArrayList<>();
    for (long offset = range.first; offset <= range.last; offset++) {
      AcknowledgeType type = decision.apply(offset);
      boolean isRecord = range.records.contains(offset);
      types.add(isRecord || isUniform ? type.id : GAP);
      if (isRecord) {
        decisions.put(offset, type);
      }
      // A gap ends the lock of a marker as a release would.
      history.onAcknowledging(
          range.partition, offset, isRecord || isUniform ? type : AcknowledgeType.RELEASE);
    }
    return new Ack(
        range.partition,
        range.first,
        range.last,
        isUniform ? types.subList(0, 1) : types,
        decisions);
  }
}

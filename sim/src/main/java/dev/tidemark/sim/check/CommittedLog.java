package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The model of a partition: every batch that a leader has committed, even after compaction and
 * retention have removed it from the replicas. Responses and replicas' files are checked against
 * it.
 */
final class CommittedLog {
  private final LogId id;
  private final Violations violations;
  private final ClockSpread clocks;
  private final List<CommittedBatch> batches = new ArrayList<>();
  private final List<TransactionSpan> spans = new ArrayList<>();
  private final Map<Long, TransactionSpan> openByProducer = new TreeMap<>();

  /** For a compacted topic: each key's last record outside open and aborted transactions. */
  private final Map<ByteBuffer, DecodedRecord> newestByKey = new HashMap<>();

  /**
   * The batches lost in unclean elections, by last offset. Replicas serve them until they truncate.
   */
  private final Map<Long, List<CommittedBatch>> lost = new HashMap<>();

  private final Set<Long> forgedOffsets = new HashSet<>();
  private final ShareSnapshots shareSnapshots = new ShareSnapshots();
  private Consumer<TransactionSpan> onMarker = span -> {};
  private boolean isCompacted;
  private long deleteRetentionMs = Long.MAX_VALUE;

  /** By leader epoch and end offset. A mirror has none, since it follows its source. */
  private final Map<Integer, TreeMap<Long, Long>> arrivalsMs = new TreeMap<>();

  private long endOffset;
  private long deletableOffset;
  private long compactionHorizon;

  CommittedLog(LogId id, Violations violations, ClockSpread clocks) {
    this.id = id;
    this.clocks = clocks;
    this.violations = violations;
  }

  LogId id() {
    return id;
  }

  /**
   * The ids of the producers whose state a new copy cannot rebuild, as in Kafka: their last records
   * are deleted, or compaction has removed their last marker.
   */
  Set<Long> producersLostInCopies(long startOffset, long purgedEndOffset) {
    Set<Long> producerIds = new HashSet<>();
    for (CommittedBatch one : batches) {
      boolean isMarker = one.batch.isControlBatch();
      if (one.baseOffset < startOffset || (isMarker && one.baseOffset < purgedEndOffset)) {
        producerIds.add(one.batch.producerId());
      } else if (!isMarker) {
        producerIds.remove(one.batch.producerId());
      }
    }
    return producerIds;
  }

  /** Calls {@code listener} for each transaction when its marker is committed. */
  void onMarker(Consumer<TransactionSpan> listener) {
    onMarker = listener;
  }

  /** Notes a config that some replica has. What it allows stays allowed, since copies spread. */
  void onConfig(LogConfig config) {
    deleteRetentionMs = Math.min(deleteRetentionMs, config.deleteRetentionMs());
    if (config.compact() && !isCompacted) {
      isCompacted = true;
      batches.stream()
          .filter(one -> !one.batch.isControlBatch())
          .filter(one -> one.span == null || (one.span.hasEnded() && !one.span.isAborted()))
          .forEach(one -> one.records().forEach(this::indexByKey));
    }
  }

  /** Adds the leader's batches below its new high watermark. */
  void commit(SegmentReader leader, long highWatermark, boolean hasAppendTime) {
    leader.read(endOffset, highWatermark, batch -> add(batch, hasAppendTime));
    endOffset = highWatermark;
  }

  private void add(RecordBatch batch, boolean hasAppendTime) {
    // Markers and the coordinators' records have the broker's time under either type.
    if (!batch.isControlBatch()
        && !Topic.isInternal(id.topic())
        && hasAppendTime != (batch.timestampType() == TimestampType.LOG_APPEND_TIME)) {
      violations.add(
          Invariant.LOG_MATCHING,
          "%s: %s have %s, unlike the topic's config"
              .formatted(id, CommittedBatch.describe(batch), batch.timestampType()));
    }
    if (id.topic().equals(Topic.SHARE_GROUP_STATE_TOPIC_NAME) && !batch.isControlBatch()) {
      allowDeletionBelow(shareSnapshots.add(batch));
    }
    ControlRecordType marker = AbortFilter.markerType(batch);
    TransactionSpan span = null;
    if (marker != null) {
      span = openByProducer.remove(batch.producerId());
    } else if (batch.isTransactional() && !batch.isControlBatch()) {
      span = openByProducer.computeIfAbsent(batch.producerId(), producer -> startSpan(batch));
    }
    CommittedBatch committed = new CommittedBatch(batch, span, violations.nowMs());
    batches.add(committed);
    if (span != null && marker != null) {
      end(span, batch.baseOffset(), marker == ControlRecordType.COMMIT);
    } else if (span != null) {
      span.records.addAll(committed.records());
    } else if (isCompacted && !batch.isControlBatch()) {
      committed.records().forEach(this::indexByKey);
    }
  }

  private TransactionSpan startSpan(RecordBatch first) {
    spans.add(new TransactionSpan(first.producerId(), first.baseOffset()));
    return spans.get(spans.size() - 1);
  }

  private void end(TransactionSpan span, long markerOffset, boolean commit) {
    span.markerOffset = markerOffset;
    if (!span.observe(commit)) {
      violations.add(
          commit ? Invariant.LOST_TRANSACTION : Invariant.ABORTED_READ,
          "%s: a replica acted on an outcome of %s that contradicts the marker at %d"
              .formatted(id, span, markerOffset));
    }
    if (commit && isCompacted) {
      span.records.forEach(this::indexByKey);
    }
    onMarker.accept(span);
  }

  private void indexByKey(DecodedRecord record) {
    if (record.key() != null) {
      newestByKey.merge(
          record.key(), record, (one, other) -> one.offset() > other.offset() ? one : other);
    }
  }

  /** After an unclean election, removes and returns the batches that the new leader lacks. */
  List<CommittedBatch> truncateTo(PartitionLog leader) {
    List<CommittedBatch> removed = new ArrayList<>();
    while (!batches.isEmpty() && !has(leader, batches.get(batches.size() - 1))) {
      CommittedBatch last = batches.remove(batches.size() - 1);
      removed.add(last);
      addAsLost(last.batch);
      endOffset = last.batch.baseOffset();
    }
    return removed;
  }

  /** Adds a batch from a branch of the log that an unclean election discarded. */
  void addAsLost(RecordBatch batch) {
    if (sourceOf(batch) == null) {
      lost.computeIfAbsent(batch.lastOffset(), offset -> new ArrayList<>())
          .add(new CommittedBatch(batch, null, violations.nowMs()));
    }
  }

  /**
   * Whether a log contains the batch, judging by its leader epochs. Also true if the batch is below
   * the log start offset.
   */
  static boolean has(PartitionLog log, CommittedBatch one) {
    long offset = one.lastOffset;
    return offset < log.logStartOffset()
        || (offset < log.logEndOffset()
            && log.epochs().epochForOffset(offset) == one.batch.partitionLeaderEpoch());
  }

  boolean hasLostRecords() {
    return !lost.isEmpty();
  }

  /**
   * The committed batch that {@code batch} is a copy of, even if an unclean election has discarded
   * it; null if there is none.
   */
  @Nullable CommittedBatch sourceOf(RecordBatch batch) {
    CommittedBatch known = at(batch.lastOffset());
    return known != null && known.isSourceOf(batch)
        ? known
        : lost.getOrDefault(batch.lastOffset(), List.of()).stream()
            .filter(one -> one.isSourceOf(batch))
            .findFirst()
            .orElse(null);
  }

  /**
   * Whether a producer's batch was committed at this offset, even if an unclean election has
   * discarded it since.
   */
  boolean hasAt(long baseOffset, RecordBatch sent) {
    List<DecodedRecord> records = DecodedRecord.of(sent);
    return Stream.concat(
            Stream.ofNullable(at(baseOffset)),
            lost.getOrDefault(baseOffset + records.size() - 1, List.of()).stream())
        .anyMatch(one -> one.baseOffset == baseOffset && one.holds(records));
  }

  /** The batches that have had this offset, including those that unclean elections discarded. */
  Stream<CommittedBatch> everAt(long offset) {
    return Stream.concat(
        Stream.ofNullable(at(offset)),
        lost.values().stream()
            .flatMap(List::stream)
            .filter(one -> one.baseOffset <= offset && offset <= one.lastOffset));
  }

  @Nullable CommittedBatch at(long offset) {
    int index = firstWhere(one -> one.lastOffset >= offset);
    return index < batches.size() && batches.get(index).baseOffset <= offset
        ? batches.get(index)
        : null;
  }

  /** The batches that overlap the range from {@code start} to {@code end}, exclusive. */
  List<CommittedBatch> between(long start, long end) {
    return start >= end
        ? List.of()
        : batches.subList(
            firstWhere(one -> one.lastOffset >= start), firstWhere(one -> one.baseOffset >= end));
  }

  private int firstWhere(Predicate<CommittedBatch> monotonicCondition) {
    // Most searches end among the newest batches, so this gallops back from there.
    int high = batches.size();
    int step = 1;
    for (; step <= high && monotonicCondition.test(batches.get(high - step)); step *= 2) {
      high -= step;
    }
    int low = Math.max(0, high - step + 1);
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (monotonicCondition.test(batches.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  long endOffset() {
    return endOffset;
  }

  /** The committed end offset before the given millisecond. */
  long endOffsetBefore(long ms) {
    int count = firstWhere(one -> one.committedAtMs >= ms);
    return count == 0 ? 0 : batches.get(count - 1).batch.nextOffset();
  }

  /**
   * The leader epoch of the record at an offset, or of the last record if the offset is beyond the
   * end.
   */
  int epochAt(long offset) {
    int count = firstWhere(one -> one.baseOffset > offset);
    return count == 0 ? -1 : batches.get(count - 1).batch.partitionLeaderEpoch();
  }

  /** The partition's transactions, ordered by first offset. */
  List<TransactionSpan> spans() {
    return spans;
  }

  /** The first offset of the oldest transaction that has no marker below the high watermark. */
  long lastStableOffset(long highWatermark) {
    for (TransactionSpan span : spans) {
      if (span.markerOffset >= highWatermark) {
        return Math.min(span.firstOffset, highWatermark);
      }
    }
    return highWatermark;
  }

  /**
   * Whether a transaction without a known outcome starts below the offset. One whose start may have
   * been deleted does not count, since a replica that was copied afterwards cannot know it.
   */
  boolean hasUndecidedBelow(long offset) {
    return spans.stream()
        .anyMatch(span ->
            span.commits == null
                && span.firstOffset < offset
                && span.firstOffset >= deletableOffset);
  }

  boolean isCompacted() {
    return isCompacted;
  }

  @Nullable DecodedRecord newest(ByteBuffer key) {
    return newestByKey.get(key);
  }

  /**
   * Whether compaction may remove a record. This does not check that a tombstone or marker outlasts
   * the records that it cancels.
   */
  boolean isRemovable(CommittedBatch one, DecodedRecord record) {
    if (!isCompacted) {
      return false;
    }
    boolean hasExpired = hasExpired(one);
    if (one.batch.isControlBatch()) {
      return one.span == null || hasExpired;
    }
    if (record.key() == null || (one.span != null && one.span.isAborted())) {
      return true;
    }
    DecodedRecord newest = newestByKey.get(record.key());
    return newest != null
        && (newest.offset() > record.offset()
            || (newest.offset() == record.offset() && record.value() == null && hasExpired));
  }

  /** The latest time that a clock which is not far ahead may show now. */
  long latestTrustedWallMs() {
    return clocks.latestWallMs(violations.nowMs());
  }

  /** A leader has just appended the records below this offset. */
  void onArrived(int leaderEpoch, long endOffset) {
    arrivalsMs
        .computeIfAbsent(leaderEpoch, _ -> new TreeMap<>())
        .putIfAbsent(endOffset, violations.nowMs());
  }

  /** Whether some broker may take the batch to have arrived more than this long ago. */
  boolean mayHaveStayed(CommittedBatch one, long retentionMs) {
    TreeMap<Long, Long> ofEpoch = arrivalsMs.get(one.batch.partitionLeaderEpoch());
    Map.Entry<Long, Long> arrival = ofEpoch == null ? null : ofEpoch.higherEntry(one.lastOffset);
    return arrival == null || violations.nowMs() - arrival.getValue() + clocks.ms() > retentionMs;
  }

  /** Whether some broker may see the batch as older than {@code delete.retention.ms}. */
  boolean hasExpired(CommittedBatch one) {
    return violations.nowMs() - one.committedAtMs + clocks.ms() >= deleteRetentionMs;
  }

  /** Whether compaction may remove the marker of the transaction that has this offset. */
  boolean hasExpiredMarker(long offset) {
    CommittedBatch batch = at(offset);
    CommittedBatch marker =
        batch == null || batch.span == null ? null : at(batch.span.markerOffset);
    return isCompacted && marker != null && hasExpired(marker);
  }

  /** No record at or above this offset has caused a cleaner to remove an older one. */
  long compactionHorizon() {
    return compactionHorizon;
  }

  void onCompactionHorizon(long offset) {
    compactionHorizon = Math.max(compactionHorizon, offset);
  }

  /** The highest allowed log start offset. */
  long deletableOffset() {
    return deletableOffset;
  }

  /** Notes that DeleteRecords or retention may delete the records below an offset. */
  void allowDeletionBelow(long offset) {
    deletableOffset = Math.max(deletableOffset, offset);
  }

  /**
   * Allows a fault to change this record's value in one replica, and thus in any replica that
   * copies from it.
   */
  void allowForgery(long offset) {
    forgedOffsets.add(offset);
  }

  boolean mayBeForged(long offset) {
    return forgedOffsets.contains(offset);
  }
}

package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.CompactionState;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.NodeClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Compares one open replica's batches and derived state with the model. */
final class ReplicaContents {
  private final ClusterNode node;
  private final PartitionLog log;
  private final CommittedLog model;
  private final Violations violations;
  private final SegmentReader newBatches;
  private long checkedOffset;
  private long logStartOffset;
  private long syncsFromOffset;

  /** How far the log was clean at the last check, if it had records and was not to be compacted. */
  private long keptFromOffset = Long.MAX_VALUE;

  ReplicaContents(ClusterNode node, PartitionLog log, CommittedLog model, Violations violations) {
    this.node = node;
    this.log = log;
    this.model = model;
    this.violations = violations;
    this.newBatches = reader();
    this.logStartOffset = log.logStartOffset();
  }

  SegmentReader reader() {
    return new SegmentReader(node.machine().disk(), log);
  }

  private String name() {
    return log.id() + " on node " + node.id();
  }

  /** Rewinds, so that the offsets after the new end are checked again when they are rewritten. */
  void onTruncated() {
    checkedOffset = Math.min(checkedOffset, log.logEndOffset());
  }

  /** The topic has begun to sync, which promises nothing for the records committed so far. */
  void onSyncsEnabled(long highWatermark) {
    syncsFromOffset = highWatermark;
  }

  /** Checks the batches that the high watermark has passed since the last call. */
  void checkNew(long highWatermark) {
    long start = Math.max(checkedOffset, log.logStartOffset());
    BatchSequence sequence = new BatchSequence(model, violations, this::name, start);
    newBatches.read(
        start,
        highWatermark,
        batch -> {
          CommittedBatch _ = sequence.accept(batch);
          // This holds for compacted segments too, because the cleaner syncs its output before it
          // replaces any segment.
          if (log.config().syncBeforeAck()
              && batch.lastOffset() >= syncsFromOffset
              && !newBatches.isDurable()) {
            sequence.add(
                Invariant.COMMITTED_IS_SYNCED,
                "would lose %s in a power loss".formatted(CommittedBatch.describe(batch)));
          }
        });
    checkedOffset = sequence.nextOffset();
  }

  /**
   * Checks the whole log of an in-sync replica, including the result of compaction and the aborted
   * transaction index.
   */
  void checkAll(long highWatermark) {
    long start = log.logStartOffset();
    BatchSequence sequence = new BatchSequence(model, violations, this::name, start);
    Map<ByteBuffer, DecodedRecord> lastByKey = new LinkedHashMap<>();
    Map<TransactionSpan, Long> firstOffsets = new LinkedHashMap<>();
    Set<ByteBuffer> cleanKeys = new HashSet<>();
    Set<TransactionSpan> withMarker = new HashSet<>();
    reader()
        .read(
            start,
            highWatermark,
            batch -> {
              CommittedBatch source = sequence.accept(batch);
              TransactionSpan span = source == null ? null : source.span;
              if (span != null && AbortFilter.markerType(batch) != null) {
                withMarker.add(span);
              } else if (span != null && hasRecords(batch)) {
                firstOffsets.putIfAbsent(span, batch.baseOffset());
              }
              checkCompacted(sequence, batch, span, cleanKeys);
              if (model.isCompacted()
                  && !batch.isControlBatch()
                  && (span == null || Boolean.TRUE.equals(span.commits))) {
                DecodedRecord.of(batch).stream()
                    .filter(record -> record.key() != null && record.offset() >= start)
                    .forEach(record -> lastByKey.put(record.key(), record));
              }
            });
    sequence.skipTo(highWatermark);
    checkEpochStarts(sequence, highWatermark);
    lastByKey.forEach((key, last) -> {
      DecodedRecord newest = model.newest(key);
      if (newest != null
          && newest.value() == null
          && newest.offset() < highWatermark
          && last.value() != null) {
        sequence.add(
            Invariant.LIVE_KEYS,
            "has %s at offset %d without its tombstone at %d"
                .formatted(last.keyText(), last.offset(), newest.offset()));
      }
    });
    firstOffsets.keySet().removeIf(span -> span.markerOffset >= highWatermark);
    firstOffsets.keySet().stream()
        .filter(span -> !withMarker.contains(span))
        .forEach(span ->
            sequence.add(Invariant.TORN_TRANSACTION, "has %s without its marker".formatted(span)));
    // Until the renames have run, the files are those from before a compaction, unlike the index.
    if (!firstOffsets.isEmpty() && !log.files().hasPendingRenames()) {
      checkAbortedIndex(sequence, firstOffsets, highWatermark);
    }
  }

  private void checkCompacted(
      BatchSequence sequence,
      RecordBatch batch,
      @Nullable TransactionSpan span,
      Set<ByteBuffer> cleanKeys) {
    CompactionState state = log.manifest().loaded().compaction();
    CompactionMark mark = state.mark();
    // The broker drops a mark of other records when it next uses it.
    if (batch.isControlBatch()
        || batch.lastOffset() >= state.cleanBelow()
        || !log.compaction().hasRecordsOf(mark)) {
      return;
    }
    for (DecodedRecord record : DecodedRecord.of(batch)) {
      if (record.key() == null
          || !cleanKeys.add(record.key())
          || (span != null && span.isAborted())
          || (record.value() == null && record.offset() < state.purgedBelow())) {
        sequence.add(
            Invariant.COMPACTION_MARK,
            "has %s at offset %d despite %s".formatted(record.keyText(), record.offset(), state));
      }
    }
  }

  /** As leader, the replica finds a follower's divergence by these offsets alone. */
  private void checkEpochStarts(BatchSequence sequence, long highWatermark) {
    long start = log.logStartOffset();
    int previousEpoch = start == 0 ? -1 : model.epochAt(start - 1);
    for (CommittedBatch one : model.between(start, highWatermark)) {
      int epoch = one.batch.partitionLeaderEpoch();
      if (epoch != previousEpoch && log.epochs().epochForOffset(one.baseOffset) != epoch) {
        sequence.add(
            Invariant.EPOCH_STARTS,
            "has the epochs %s, but epoch %d starts at %d"
                .formatted(log.epochs().epochStarts(), epoch, one.baseOffset));
      }
      previousEpoch = epoch;
    }
  }

  private static boolean hasRecords(RecordBatch batch) {
    return !Objects.equals(batch.countOrNull(), 0);
  }

  private void checkAbortedIndex(
      BatchSequence sequence, Map<TransactionSpan, Long> firstOffsets, long highWatermark) {
    Map<Long, AbortedTxn> byMarker = new HashMap<>();
    try {
      log.abortedTransactions(log.logStartOffset(), highWatermark)
          .forEach(one -> byMarker.put(one.lastOffset(), one));
    } catch (IOException e) {
      return; // a Fetch would fail on this disk too
    }
    firstOffsets.forEach((span, firstOffset) -> {
      AbortedTxn entry = byMarker.get(span.markerOffset);
      boolean isListed =
          entry != null
              && entry.producerId() == span.producerId
              && entry.firstOffset() <= Math.max(firstOffset, log.logStartOffset());
      if (span.isAborted() ? !isListed : entry != null) {
        sequence.add(
            Invariant.ABORTED_LIST,
            "has the index entry %s for %s, which %s"
                .formatted(entry, span, span.isAborted() ? "aborted" : "committed"));
      }
    });
  }

  /**
   * Checks that the LSO is the first offset of the oldest transaction for which the replica has
   * records but no marker, or the log start offset if that is higher.
   */
  void checkStableOffset(long highWatermark, boolean isMirror) {
    long actual = log.lastStableOffset(highWatermark);
    long expected = Math.max(log.logStartOffset(), model.lastStableOffset(highWatermark));
    boolean holds =
        actual == expected
            || (actual > expected
                && actual <= highWatermark
                && model.spans().stream()
                    .filter(span -> span.firstOffset < actual && span.markerOffset >= highWatermark)
                    // The model learns of a mirror's missed marker only when that offset commits.
                    .filter(span -> !(isMirror && lacksExpiredMarker(span)))
                    .allMatch(span -> mayPass(span, actual, highWatermark)));
    if (!holds) {
      violations.add(
          Invariant.LAST_STABLE_OFFSET,
          "%s has the LSO %d instead of %d, at the high watermark %d"
              .formatted(name(), actual, expected, highWatermark));
    }
  }

  /** Whether the log has passed the offset of a marker that compaction may remove, without it. */
  boolean lacksExpiredMarker(TransactionSpan span) {
    long offset = span.markerOffset;
    if (offset >= log.logEndOffset()
        || model.between(offset, offset + 1).stream().noneMatch(model::hasExpired)) {
      return false;
    }
    List<RecordBatch> own = new ArrayList<>();
    reader().read(offset, offset + 1, own::add);
    return own.stream().noneMatch(batch -> batch.isControlBatch() && hasRecords(batch));
  }

  /**
   * Whether the LSO may be beyond the start of a transaction that is still open in the model. It
   * may if the replica has the marker above its high watermark, as after a restart, or never got
   * the transaction's records.
   */
  private boolean mayPass(TransactionSpan span, long stableOffset, long highWatermark) {
    List<RecordBatch> own = new ArrayList<>();
    reader()
        .read(
            Math.max(span.firstOffset, log.logStartOffset()),
            log.logEndOffset(),
            batch -> {
              if (batch.producerId() == span.producerId && hasRecords(batch)) {
                own.add(batch);
              }
            });
    return own.isEmpty()
        || own.get(0).baseOffset() >= stableOffset
        || own.stream()
            .filter(batch -> batch.baseOffset() >= highWatermark && batch.isControlBatch())
            .findFirst()
            .filter(
                marker -> span.observe(AbortFilter.markerType(marker) == ControlRecordType.COMMIT))
            .isPresent();
  }

  /**
   * Checks that the log start offset has moved only past records that DeleteRecords, or retention
   * on any replica, allows deleting.
   */
  void checkLogStart() {
    long start = log.logStartOffset();
    long allowed = model.deletableOffset();
    if (start > logStartOffset && start > allowed) {
      if (start <= model.endOffset() && isCoveredByRetention(allowed, start)) {
        model.allowDeletionBelow(start);
      } else {
        violations.add(
            Invariant.RETENTION,
            "%s starts at %d, but only the records below %d may be deleted"
                .formatted(name(), start, allowed));
      }
    }
    logStartOffset = start;
  }

  /** Checks that no pass ends under a policy without compaction. */
  void checkPolicy() {
    long cleanBelow = log.manifest().loaded().compaction().cleanBelow();
    boolean keepsAll = !log.config().compact() && log.sizeInBytes() > 0;
    if (keepsAll && cleanBelow > keptFromOffset) {
      violations.add(
          Invariant.COMPACTION_POLICY,
          "%s was compacted up to %d, although its policy is delete".formatted(name(), cleanBelow));
    }
    keptFromOffset = keepsAll ? cleanBelow : Long.MAX_VALUE;
  }

  private boolean isCoveredByRetention(long start, long end) {
    LogConfig config = log.config();
    NodeClock clock = node.machine().clock();
    // A clock that is far ahead excuses nothing beyond what the other brokers' clocks do.
    long nowMs = clock.isFarAhead() ? model.latestTrustedWallMs() : clock.wallMs();
    BiPredicate<CommittedBatch, DecodedRecord> isExpired =
        (batch, record) ->
            config.retentionMs() >= 0
                && nowMs - record.timestamp() > config.retentionMs()
                && (!config.expiresByArrival(batch.batch.partitionLeaderEpoch())
                    || record.timestamp() < 0
                    || model.mayHaveStayed(batch, config.retentionMs()));
    // One pass may delete a segment for the log's size, and then the next one for its age.
    long bytesAfter = log.sizeInBytes();
    for (CommittedBatch one : model.between(start, end).reversed()) {
      boolean isFull = config.retentionBytes() >= 0 && bytesAfter >= config.retentionBytes();
      if (!one.records().stream()
          .allMatch(record ->
              record.offset() < start
                  || record.offset() >= end
                  || model.isRemovable(one, record)
                  || (config.delete() && (isFull || isExpired.test(one, record))))) {
        return false;
      }
      if (config.delete() && one.records().stream().allMatch(it -> isExpired.test(one, it))) {
        bytesAfter += one.batch.sizeInBytes();
      }
    }
    return true;
  }
}

package dev.tidemark.sim.check;

import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.protocol.batch.GapMarker;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * Checks one partition's part of a response.
 *
 * @param sentAtMs when the request was sent
 * @param endOffsetThen the committed end offset at that instant
 * @param maxStalenessMs the topic's staleness bound; negative if it has none
 */
record ResponseRules(
    CommittedLog model,
    Violations violations,
    String host,
    long sentAtMs,
    long endOffsetThen,
    long maxStalenessMs) {

  private String where() {
    return "%s in a response of %s".formatted(model.id(), host);
  }

  private void add(Invariant invariant, String problem) {
    violations.add(invariant, where() + " " + problem);
  }

  void fetch(
      long offset,
      boolean isReadCommitted,
      boolean isApplication,
      FetchResponseData.PartitionData data) {
    Errors error = Errors.forCode(data.errorCode());
    if (error == Errors.OFFSET_OUT_OF_RANGE
        && offset >= model.deletableOffset()
        && offset < endOffsetThen) {
      add(Invariant.WRONG_ERROR, "has OFFSET_OUT_OF_RANGE for the committed offset " + offset);
    }
    if (error != Errors.NONE || data.preferredReadReplica() >= 0) {
      return;
    }
    long highWatermark = data.highWatermark();
    long fresh =
        maxStalenessMs == 0
            ? endOffsetThen
            : Math.min(endOffsetThen, model.endOffsetBefore(sentAtMs - maxStalenessMs));
    if (maxStalenessMs >= 0 && highWatermark < fresh) {
      add(
          Invariant.READ_FRESHNESS,
          "ends at %d, but %d was committed %d ms before the request"
              .formatted(highWatermark, fresh, maxStalenessMs));
    }
    for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
      if (isApplication && Objects.equals(batch.countOrNull(), 0)) {
        add(Invariant.NO_EMPTY_BATCH, "has an empty batch at offset " + batch.baseOffset());
      }
    }
    long _ = checkRecords(offset, isReadCommitted, data);
  }

  /**
   * Checks a read at a consistency level by the rules of a Fetch, and also checks that its next
   * offset skips no record.
   */
  void served(boolean isReadCommitted, Served served) {
    var data =
        new FetchResponseData.PartitionData()
            .setHighWatermark(served.highWatermark())
            .setLastStableOffset(served.stable().lastStableOffset())
            .setRecords(MemoryRecords.readableRecords(served.batches().duplicate()));
    for (AbortedTxn aborted : served.stable().aborted()) {
      data.abortedTransactions()
          .add(
              new FetchResponseData.AbortedTransaction()
                  .setProducerId(aborted.producerId())
                  .setFirstOffset(aborted.firstOffset()));
    }
    long end = checkRecords(served.startOffset(), isReadCommitted, data);
    new BatchSequence(model, violations, this::where, end).skipTo(served.nextOffset());
  }

  /** Checks the records of a response, and returns the consumer's next offset. */
  private long checkRecords(
      long offset, boolean isReadCommitted, FetchResponseData.PartitionData data) {
    long highWatermark = data.highWatermark();
    if (highWatermark > model.endOffset() && !model.hasLostRecords()) {
      add(
          Invariant.HIGH_WATERMARK_WITHIN_LOG,
          "has the high watermark %d, but %d is committed"
              .formatted(highWatermark, model.endOffset()));
    }
    long end = checkBatches(offset, isReadCommitted, data);
    long limit = isReadCommitted ? data.lastStableOffset() : highWatermark;
    if (limit > highWatermark || end > Math.max(offset, limit)) {
      add(
          Invariant.LAST_STABLE_OFFSET,
          "has records up to %d, with the LSO %d and the high watermark %d"
              .formatted(end, data.lastStableOffset(), highWatermark));
    }
    if (isReadCommitted) {
      checkOrder(data.abortedTransactions());
    }
    return end;
  }

  private long checkBatches(
      long offset, boolean isReadCommitted, FetchResponseData.PartitionData data) {
    BatchSequence sequence = new BatchSequence(model, violations, this::where, offset);
    AbortFilter filter = new AbortFilter(data);
    for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
      if (GapMarker.is(batch)) {
        sequence.skipTo(batch.nextOffset());
        continue;
      }
      CommittedBatch source = sequence.accept(batch);
      boolean passes = filter.passes(batch);
      TransactionSpan span = source == null ? null : source.span;
      if (isReadCommitted
          && span != null
          && !batch.isControlBatch()
          && batch.iterator().hasNext()
          && !span.observe(passes)) {
        add(
            passes ? Invariant.ABORTED_READ : Invariant.LOST_TRANSACTION,
            "%s offset %d of %s"
                .formatted(passes ? "delivers" : "drops", batch.baseOffset(), span));
      }
    }
    return sequence.nextOffset();
  }

  private void checkOrder(@Nullable List<FetchResponseData.AbortedTransaction> aborted) {
    for (int i = 1; aborted != null && i < aborted.size(); i++) {
      if (aborted.get(i).firstOffset() <= aborted.get(i - 1).firstOffset()) {
        add(Invariant.ABORTED_LIST, "lists " + aborted);
      }
    }
  }

  /**
   * Checks a successful {@code acks=all} write. The response to a duplicate of an old batch has no
   * offset, and is not checked.
   */
  void acknowledged(RecordBatch sent, long baseOffset) {
    if (baseOffset >= 0 && !model.hasAt(baseOffset, sent)) {
      add(
          Invariant.ACKNOWLEDGED_IS_COMMITTED,
          "acknowledges %s at offset %d, where it is not committed"
              .formatted(DecodedRecord.of(sent).get(0).keyText(), baseOffset));
    }
  }

  /** Checks a ListOffsets response. */
  void offset(long target, boolean isReadCommitted, long offset, long timestamp) {
    long visibleThen = isReadCommitted ? model.lastStableOffset(endOffsetThen) : endOffsetThen;
    boolean holds = offset <= model.endOffset();
    if (target == ListOffsetsRequest.LATEST_TIMESTAMP) {
      holds &= offset >= visibleThen && !(isReadCommitted && model.hasUndecidedBelow(offset));
    } else if (target == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
      holds = offset == -1;
    } else if (target == ListOffsetsRequest.EARLIEST_TIMESTAMP
        || target == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
      holds &= offset <= model.deletableOffset();
    } else if (target >= 0) {
      holds &=
          (offset < 0 || (timestamp >= target && hasRecord(offset, timestamp)))
              && !keepsRecordFrom(target, offset < 0 ? visibleThen : offset);
    } else if (target == ListOffsetsRequest.MAX_TIMESTAMP) {
      holds &=
          (offset < 0 || hasRecord(offset, timestamp))
              && !keepsRecordFrom(timestamp + 1, visibleThen);
    }
    if (isReadCommitted && (target >= 0 || target == ListOffsetsRequest.MAX_TIMESTAMP)) {
      holds &= !model.hasUndecidedBelow(offset + 1);
    }
    if (!holds) {
      add(
          Invariant.LISTED_OFFSET,
          "gives offset %d with timestamp %d for the timestamp %d; %d was visible at the request"
              .formatted(offset, timestamp, target, visibleThen));
    }
  }

  /** Checks a ListOffsets response of a mirror, which may have records that its source has lost. */
  void offsetOnAnyBranch(long target, long offset, long timestamp) {
    boolean namesRecord = target >= 0 || target == ListOffsetsRequest.MAX_TIMESTAMP;
    if (namesRecord
        && offset >= 0
        && (timestamp < target
            || model.everAt(offset).noneMatch(one -> hasRecord(one, offset, timestamp)))) {
      add(
          Invariant.LISTED_OFFSET,
          "gives offset %d with timestamp %d for the timestamp %d, which the source never had"
              .formatted(offset, timestamp, target));
    }
  }

  private boolean hasRecord(long offset, long timestamp) {
    CommittedBatch one = model.at(offset);
    return one != null && hasRecord(one, offset, timestamp);
  }

  private static boolean hasRecord(CommittedBatch one, long offset, long timestamp) {
    return one.records().stream()
        .anyMatch(record -> record.offset() == offset && record.timestamp() == timestamp);
  }

  /**
   * Whether there is a record below {@code endOffset} that has this timestamp or a later one, and
   * that no replica may have removed.
   */
  private boolean keepsRecordFrom(long timestamp, long endOffset) {
    long start = model.deletableOffset();
    return model.between(start, endOffset).stream()
        .filter(one -> one.batch.maxTimestamp() >= timestamp && !one.batch.isControlBatch())
        .anyMatch(one ->
            one.records().stream()
                .anyMatch(record ->
                    record.offset() >= start
                        && record.offset() < endOffset
                        && record.timestamp() >= timestamp
                        && !model.isRemovable(one, record)));
  }
}

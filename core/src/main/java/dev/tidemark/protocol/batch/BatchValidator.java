package dev.tidemark.protocol.batch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Validates a client's records for one partition before they are appended, as strictly as Kafka
 * does. They must be exactly one complete batch in format v2, with a valid CRC and a header that
 * matches its records. The cost is one pass for the CRC and a few bytes per record; keys and values
 * are skipped. A valid batch is modified in place only if the topic's rules require it.
 */
public final class BatchValidator {
  /** Limits the invalid records that a response lists, to keep it small. */
  private static final int MAX_RECORD_ERRORS = 100;

  private static final int SHOWN_RECORD_ERRORS = 3;
  private static final long NO_TIMESTAMP = -1;
  private static final int SMALLEST_LEGACY_LENGTH = 14;

  private final BatchHeader header = new BatchHeader();
  private final PlainRecords plain = new PlainRecords();
  private long maxTimestampMs;
  private long decompressedBytes;
  private boolean irregular;

  /**
   * Validates {@code records} from position to limit. Returns null if they are valid, after setting
   * the header's timestamp as the topic requires.
   */
  public @Nullable BatchViolation check(ByteBuffer records, BatchRules rules, long nowMs) {
    return check(
        records, rules, nowMs, DecompressionBudget.of(DecompressionBudget.MAX_BATCH_BYTES));
  }

  /**
   * Validates {@code records} within a decompression budget, and returns {@link
   * BatchViolation#EXCEEDS_BUDGET} if the budget runs out.
   */
  public @Nullable BatchViolation check(
      ByteBuffer records, BatchRules rules, long nowMs, DecompressionBudget budget) {
    decompressedBytes = 0;
    irregular = false;
    BatchViolation violation = checkFrame(records, rules);
    if (violation == null) {
      violation = checkHeader(rules);
    }
    if (violation == null) {
      violation = checkRecords(records, rules, nowMs, budget);
    }
    if (violation == null) {
      header.clearDeleteHorizon();
      header.setMaxTimestamp(rules.logAppendTime(), rules.logAppendTime() ? nowMs : maxTimestampMs);
    }
    return violation;
  }

  /**
   * Whether the last batch has offset deltas out of order, or encodes a null with a length other
   * than -1. Kafka accepts both, but such a batch must pass through {@link BatchRecords#rebuild}
   * before it is stored.
   */
  public boolean isIrregular() {
    return irregular;
  }

  /** The decompressed size of the last validated batch; 0 if it is uncompressed. */
  public long decompressedBytes() {
    return decompressedBytes;
  }

  private @Nullable BatchViolation checkFrame(ByteBuffer records, BatchRules rules) {
    int remaining = records.remaining();
    if (remaining <= BatchHeader.MAGIC_AT) {
      return invalid(rules, "is missing; exactly one is required");
    }
    header.wrap(records, records.position());
    long size = header.sizeInBytes();
    if (size < BatchHeader.LENGTH_OVERHEAD + SMALLEST_LEGACY_LENGTH) {
      return corrupt(rules, "has the invalid length " + size);
    }
    byte magic = header.magic();
    if (magic < 0 || magic > BatchHeader.MAGIC_V2) {
      return corrupt(rules, "has the invalid magic value " + magic);
    }
    if (magic != BatchHeader.MAGIC_V2) {
      return invalid(rules, "has the magic value " + magic + ", only 2 is accepted");
    }
    if (size > remaining) {
      return invalid(
          rules,
          "is truncated: its length is "
              + size
              + " bytes, but only "
              + remaining
              + " were received");
    }
    if (size < BatchHeader.SIZE) {
      return corrupt(rules, "has the length " + size + ", which is less than its header");
    }
    if (size > rules.maxMessageBytes()) {
      return new BatchViolation(
          Errors.MESSAGE_TOO_LARGE,
          "The record batch of "
              + size
              + " bytes for "
              + rules.partition()
              + " is larger than max.message.bytes = "
              + rules.maxMessageBytes()
              + ".");
    }
    if (remaining - size >= BatchHeader.LENGTH_OVERHEAD) {
      return invalid(
          rules, "is followed by another; exactly one record batch per partition is accepted");
    }
    records.limit(records.position() + (int) size); // drops padding, as Kafka does

    return null;
  }

  private @Nullable BatchViolation checkHeader(BatchRules rules) {
    if (!header.crcMatches()) {
      return corrupt(rules, "does not match its CRC");
    }
    if (header.baseOffset() != 0) {
      return invalid(rules, "has the base offset " + header.baseOffset() + ", it must be 0");
    }
    int count = header.recordCount();
    if (count <= 0) {
      return invalid(rules, "has an invalid count of " + count + " records");
    }
    if (header.lastOffsetDelta() != count - 1) {
      return invalid(
          rules,
          "has "
              + count
              + " records, which does not match its last offset delta "
              + header.lastOffsetDelta());
    }
    if (header.isControl()) {
      return invalid(rules, "is a control batch, which clients must not write");
    }
    if (header.compressionId() > Codecs.HIGHEST_ID) {
      return new BatchViolation(
          Errors.UNSUPPORTED_COMPRESSION_TYPE,
          text(rules, "has the unknown compression type " + header.compressionId()));
    }
    String unavailable = CodecAvailability.failure(header.compressionId());
    if (unavailable == null) {
      unavailable = CodecAvailability.failure(rules.compressionId());
    }
    // Retriable, so that the producer keeps its records while the broker is repaired.
    return unavailable == null
        ? checkProducer(rules)
        : new BatchViolation(Errors.KAFKA_STORAGE_ERROR, unavailable);
  }

  private @Nullable BatchViolation checkProducer(BatchRules rules) {
    if (!header.hasProducerId()) {
      return header.isTransactional()
          ? invalid(rules, "is transactional but has no producer id")
          : null;
    }
    if (header.baseSequence() < 0) {
      return invalid(
          rules,
          "of producer " + header.producerId() + " has the sequence " + header.baseSequence());
    }
    if (header.producerEpoch() < 0) {
      return invalid(
          rules, "of producer " + header.producerId() + " has the epoch " + header.producerEpoch());
    }
    return null;
  }

  private @Nullable BatchViolation checkRecords(
      ByteBuffer records, BatchRules rules, long nowMs, DecompressionBudget budget) {
    if (!budget.admit(header)) {
      return BatchViolation.EXCEEDS_BUDGET;
    }
    if (header.compressionId() == 0 && plain.areWellFormed(records, header)) {
      boolean timestampsValid =
          rules.logAppendTime()
              || plain.newestMs() == NO_TIMESTAMP
              || !(outOfRange(plain.oldestMs(), rules, nowMs)
                  || outOfRange(plain.newestMs(), rules, nowMs));
      if (timestampsValid && (plain.allKeyed() || !rules.keysRequired())) {
        maxTimestampMs = plain.newestMs();
        return null;
      }
    }
    return checkEachRecord(records, rules, nowMs, budget);
  }

  private @Nullable BatchViolation checkEachRecord(
      ByteBuffer records, BatchRules rules, long nowMs, DecompressionBudget budget) {
    int count = header.recordCount();
    long baseTimestampMs = header.baseTimestampMs();
    boolean checkTime = !rules.logAppendTime();
    long largestTimestampMs = NO_TIMESTAMP;
    List<BatchViolation.RecordError> errors = List.of();
    boolean timeError = false;
    try (RecordCursor cursor = RecordCursor.over(records, header, budget.nextBatchLimit())) {
      if (header.compressionId() != 0) {
        cursor.limitRecordBytes(rules.maxDecompressedRecordBytes());
      }
      for (int i = 0; i < count; i++) {
        if (!cursor.next()) {
          return chargeAndCheckExceeded(cursor, budget)
              ? BatchViolation.EXCEEDS_BUDGET
              : invalid(rules, "is malformed at record " + i + ": " + cursor.fault());
        }
        irregular |= cursor.offsetDelta() != i || cursor.sawIrregularNull();
        long timestampMs = baseTimestampMs + cursor.timestampDelta();
        largestTimestampMs = Math.max(largestTimestampMs, timestampMs);
        if (rules.keysRequired() && !cursor.hasKey()) {
          errors = add(errors, i, "A compacted topic does not accept a record without a key.");
        }
        if (checkTime && timestampMs != NO_TIMESTAMP && outOfRange(timestampMs, rules, nowMs)) {
          timeError = true;
          if (errors.size() < MAX_RECORD_ERRORS) { // building the message costs more than the check
            errors = add(errors, i, timestampText(timestampMs, rules, nowMs));
          }
        }
      }
      boolean atEnd = cursor.atEnd();
      if (chargeAndCheckExceeded(cursor, budget)) {
        return BatchViolation.EXCEEDS_BUDGET;
      }
      if (!atEnd) {
        String failure = cursor.fault();
        return invalid(rules, failure != null ? failure : "has bytes after its last record");
      }
    }
    maxTimestampMs = largestTimestampMs;
    return errors.isEmpty() ? null : recordErrors(rules, errors, timeError);
  }

  private boolean chargeAndCheckExceeded(RecordCursor cursor, DecompressionBudget budget) {
    decompressedBytes = cursor.decompressedBytes();
    budget.spend(decompressedBytes);
    return cursor.exceedsBudget();
  }

  private static boolean outOfRange(long timestampMs, BatchRules rules, long nowMs) {
    return nowMs - timestampMs > rules.timestampBeforeMaxMs()
        || timestampMs - nowMs > rules.timestampAfterMaxMs();
  }

  private static String timestampText(long timestampMs, BatchRules rules, long nowMs) {
    return "The timestamp "
        + timestampMs
        + " is out of range: at "
        + nowMs
        + " the topic accepts at most "
        + rules.timestampBeforeMaxMs()
        + " ms before and "
        + rules.timestampAfterMaxMs()
        + " ms after (message.timestamp.before.max.ms, message.timestamp.after.max.ms).";
  }

  private static List<BatchViolation.RecordError> add(
      List<BatchViolation.RecordError> errors, int index, String message) {
    List<BatchViolation.RecordError> list = errors.isEmpty() ? new ArrayList<>() : errors;
    if (list.size() < MAX_RECORD_ERRORS) {
      list.add(new BatchViolation.RecordError(index, message));
    }
    return list;
  }

  private static BatchViolation recordErrors(
      BatchRules rules, List<BatchViolation.RecordError> errors, boolean timeError) {
    StringBuilder shown = new StringBuilder();
    for (BatchViolation.RecordError error :
        errors.subList(0, Math.min(SHOWN_RECORD_ERRORS, errors.size()))) {
      shown.append(" Record ").append(error.index()).append(": ").append(error.message());
    }
    return new BatchViolation(
        timeError ? Errors.INVALID_TIMESTAMP : Errors.INVALID_RECORD,
        errors.size() + " records for " + rules.partition() + " were rejected." + shown,
        errors);
  }

  private static BatchViolation invalid(BatchRules rules, String problem) {
    return new BatchViolation(Errors.INVALID_RECORD, text(rules, problem));
  }

  private static BatchViolation corrupt(BatchRules rules, String problem) {
    return new BatchViolation(Errors.CORRUPT_MESSAGE, text(rules, problem));
  }

  private static String text(BatchRules rules, String problem) {
    return "The record batch for " + rules.partition() + " " + problem + ".";
  }
}

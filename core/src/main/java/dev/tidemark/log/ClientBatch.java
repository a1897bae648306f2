package dev.tidemark.log;

import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.BatchRecords;
import dev.tidemark.protocol.batch.BatchRules;
import dev.tidemark.protocol.batch.BatchValidator;
import dev.tidemark.protocol.batch.BatchViolation;
import dev.tidemark.protocol.batch.DecompressionBudget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A produced batch before its append. Validation checks it against the topic's config and converts
 * it to the topic's codec. Validation does not touch the log, so a batch that is expensive to
 * decompress can be validated on another thread.
 */
public final class ClientBatch {
  /** The largest uncompressed size of a batch that is rebuilt on the shard. */
  private static final long MAX_REBUILD_ON_SHARD_BYTES = 64 << 10;

  /**
   * The largest decompressed size of an irregular batch, which is one that must be rebuilt before
   * it is stored. Rebuilding puts whole records on the heap, and any client can send such a batch.
   */
  private static final long MAX_IRREGULAR_DECOMPRESSED_BYTES = 16 << 20;

  private final BatchRules rules;
  private ByteBuffer records;
  private boolean validated;

  ClientBatch(ByteBuffer records, BatchRules rules) {
    this.records = records;
    this.rules = rules;
  }

  /**
   * Validates the batch if that is cheap: it decompresses within the budget, and is small if it
   * must be rebuilt.
   *
   * @return false if the batch is too expensive, and so is not validated yet
   */
  boolean validateIfSmall(BatchValidator validator, DecompressionBudget budget, long wallMs)
      throws AppendRejectedException {
    if (!validated) {
      if (changesCodec() && uncompressedBytes() > MAX_REBUILD_ON_SHARD_BYTES) {
        return false;
      }
      BatchViolation violation = validator.check(records, rules, wallMs, budget);
      if ((violation != null && violation.exceedsBudget())
          || ((changesCodec() || validator.isIrregular())
              && Math.max(uncompressedBytes(), validator.decompressedBytes())
                  > MAX_REBUILD_ON_SHARD_BYTES)) {
        return false;
      }
      finishValidation(violation, validator);
    }
    return true;
  }

  /**
   * Validates the batch, however expensive, within {@code budget}. Runs on any thread, but not
   * concurrently.
   */
  public void validate(DecompressionBudget budget, long wallMs) throws AppendRejectedException {
    validate(new BatchValidator(), budget, wallMs);
  }

  void validate(BatchValidator validator, DecompressionBudget budget, long wallMs)
      throws AppendRejectedException {
    if (!validated) {
      finishValidation(validator.check(records, rules, wallMs, budget), validator);
    }
  }

  private void finishValidation(@Nullable BatchViolation violation, BatchValidator validator)
      throws AppendRejectedException {
    if ((violation != null && violation.exceedsBudget())
        || (validator.isIrregular()
            && validator.decompressedBytes() > MAX_IRREGULAR_DECOMPRESSED_BYTES)) {
      // Producers split a batch and retry on this error.
      throw new AppendRejectedException(
          Errors.MESSAGE_TOO_LARGE,
          "The record batch for "
              + rules.partition()
              + " exceeds "
              + validator.decompressedBytes()
              + " bytes when decompressed; send smaller batches.");
    }
    if (violation != null) {
      throw rejection(violation);
    }
    if (changesCodec() || validator.isIrregular()) {
      rebuild(validator.decompressedBytes());
    }
    validated = true;
  }

  private boolean changesCodec() {
    return rules.compressionId() >= 0 && rules.compressionId() != compressionId();
  }

  private int compressionId() {
    return records.remaining() < BatchHeader.SIZE
        ? rules.compressionId() // too short for a batch; validation rejects it
        : new BatchHeader().wrap(records, records.position()).compressionId();
  }

  private int uncompressedBytes() {
    return compressionId() == 0 ? records.remaining() : 0;
  }

  private void rebuild(long decompressedBytes) throws AppendRejectedException {

    if (rules.compressionId() == 0 && decompressedBytes > rules.maxMessageBytes()) {
      throw tooLarge(decompressedBytes);
    }
    ByteBuffer rebuilt;
    try {
      rebuilt = BatchRecords.rebuild(records, rules);
    } catch (IllegalArgumentException e) { // such as a negative timestamp
      throw new AppendRejectedException(
          Errors.INVALID_RECORD,
          "The record batch for " + rules.partition() + " is invalid: " + e.getMessage());
    }
    if (rebuilt.remaining() > rules.maxMessageBytes()) {
      throw tooLarge(rebuilt.remaining());
    }
    records = rebuilt;
  }

  private AppendRejectedException tooLarge(long bytes) {
    return new AppendRejectedException(
        Errors.MESSAGE_TOO_LARGE,
        "The record batch for "
            + rules.partition()
            + " has "
            + bytes
            + " bytes in the topic's compression.type, more than max.message.bytes = "
            + rules.maxMessageBytes()
            + ".");
  }

  private static AppendRejectedException rejection(BatchViolation violation) {
    List<AppendRejectedException.RecordError> errors = new ArrayList<>(violation.records().size());
    for (BatchViolation.RecordError record : violation.records()) {
      errors.add(new AppendRejectedException.RecordError(record.index(), record.message()));
    }
    return new AppendRejectedException(violation.error(), violation.message(), errors);
  }

  /** The size as stored, once the batch is validated. */
  public int sizeInBytes() {
    return records.remaining();
  }

  ByteBuffer validatedRecords() {
    if (!validated) {
      throw new IllegalStateException(
          "The batch for " + rules.partition() + " has not been validated");
    }
    return records;
  }
}

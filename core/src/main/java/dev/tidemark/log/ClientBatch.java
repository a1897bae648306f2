package dev.tidemark.log;

import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.protocol.BatchRecords;
import dev.tidemark.protocol.BatchRules;
import dev.tidemark.protocol.BatchValidator;
import dev.tidemark.protocol.BatchViolation;
import dev.tidemark.protocol.InflationBudget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A produced batch before its append. Validation checks it against the topic's config and converts it to the topic's codec. Validation does not touch the log, so a batch that is expensive to decompress can be validated on another thread. */
public final class ClientBatch {
  /** The largest uncompressed size of a batch that is rebuilt on the shard. */
  private static final long RECODED_ON_SHARD_BYTES = 64 << 10;

  /** Rebuilding puts whole records on the heap, and any client can send an irregular batch. */
  private static final long MAX_IRREGULAR_INFLATED_BYTES = 16 << 20;

  private final BatchRules rules;
  private ByteBuffer records;
  private boolean checked;

  ClientBatch(ByteBuffer records, BatchRules rules) {
    this.records = records;
    this.rules = rules;
  }

  /**
 * Validates the batch if that is cheap: it decompresses within the budget, and is small if it must be rebuilt.
 *
 * @return false if the batch is too expensive, and so is not validated yet
 */
  boolean checkIfSmall(BatchValidator validator, InflationBudget budget, long wallMs)
      throws RefusedAppend {
    if (!checked) {
      if (recodes() && uncompressedBytes() > RECODED_ON_SHARD_BYTES) {
        return false;
      }
      BatchViolation violation = validator.check(records, rules, wallMs, budget);
      if ((violation != null && violation.inflatesTooFar())
          || ((recodes() || validator.isIrregular())
              && Math.max(uncompressedBytes(), validator.inflatedBytes())
                  > RECODED_ON_SHARD_BYTES)) {
        return false;
      }
      take(violation, validator);
    }
    return true;
  }

  /** Validates the batch, however expensive, within {@code budget}. Runs on any thread, but not concurrently. */
  public void check(InflationBudget budget, long wallMs) throws RefusedAppend {
    check(new BatchValidator(), budget, wallMs);
  }

  void check(BatchValidator validator, InflationBudget budget, long wallMs) throws RefusedAppend {
    if (!checked) {
      take(validator.check(records, rules, wallMs, budget), validator);
    }
  }

  private void take(@Nullable BatchViolation violation, BatchValidator validator)
      throws RefusedAppend {
    if ((violation != null && violation.inflatesTooFar())
        || (validator.isIrregular() && validator.inflatedBytes() > MAX_IRREGULAR_INFLATED_BYTES)) {
      // Producers split a batch and retry on this error.
      throw new RefusedAppend(
          Errors.MESSAGE_TOO_LARGE,
          "The record batch for "
              + rules.partition()
              + " exceeds "
              + validator.inflatedBytes()
              + " bytes when decompressed; send smaller batches.");
    }
    if (violation != null) {
      throw refusal(violation);
    }
    if (recodes() || validator.isIrregular()) {
      recode(validator.inflatedBytes());
    }
    checked = true;
  }

  private boolean recodes() {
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

  private void recode(long inflatedBytes) throws RefusedAppend {

    if (rules.compressionId() == 0 && inflatedBytes > rules.maxMessageBytes()) {
      throw tooLarge(inflatedBytes);
    }
    ByteBuffer recoded;
    try {
      recoded = BatchRecords.rebuild(records, rules);
    } catch (IllegalArgumentException e) { // such as a negative timestamp
      throw new RefusedAppend(
          Errors.INVALID_RECORD,
          "The record batch for " + rules.partition() + " is invalid: " + e.getMessage());
    }
    if (recoded.remaining() > rules.maxMessageBytes()) {
      throw tooLarge(recoded.remaining());
    }
    records = recoded;
  }

  private RefusedAppend tooLarge(long bytes) {
    return new RefusedAppend(
        Errors.MESSAGE_TOO_LARGE,
        "The record batch for "
            + rules.partition()
            + " has "
            + bytes
            + " bytes in the topic's compression.type, more than max.message.bytes = "
            + rules.maxMessageBytes()
            + ".");
  }

  private static RefusedAppend refusal(BatchViolation violation) {
    List<RefusedAppend.RecordError> errors = new ArrayList<>(violation.records().size());
    for (BatchViolation.AtRecord record : violation.records()) {
      errors.add(new RefusedAppend.RecordError(record.index(), record.message()));
    }
    return new RefusedAppend(violation.error(), violation.message(), errors);
  }

  /** The size as stored, once the batch is validated. */
  public int sizeInBytes() {
    return records.remaining();
  }

  ByteBuffer checkedRecords() {
    if (!checked) {
      throw new IllegalStateException("The batch for " + rules.partition() + " has not been validated");
    }
    return records;
  }
}

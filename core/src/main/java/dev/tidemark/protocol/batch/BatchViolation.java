package dev.tidemark.protocol.batch;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * The reason why a batch is rejected.
 *
 * @param records the invalid records, if the error is specific to some
 */
public record BatchViolation(Errors error, String message, List<RecordError> records) {
  /** Decompressing the batch would exceed the budget. It may or may not be valid otherwise. */
  public static final BatchViolation EXCEEDS_BUDGET =
      new BatchViolation(
          Errors.MESSAGE_TOO_LARGE, "The record batch is too large when decompressed.");

  public BatchViolation {
    records = List.copyOf(records);
  }

  /** True for {@link #EXCEEDS_BUDGET}. */
  @SuppressWarnings("ReferenceEquality") // a singleton
  public boolean exceedsBudget() {
    return this == EXCEEDS_BUDGET;
  }

  BatchViolation(Errors error, String message) {
    this(error, message, List.of());
  }

  /**
   * An invalid record.
   *
   * @param index its position in the batch, from 0
   */
  public record RecordError(int index, String message) {}
}

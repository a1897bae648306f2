package dev.tidemark.log.common;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The log rejected an append and wrote nothing. Carries no stack trace. */
public sealed class AppendRejectedException extends Exception permits SegmentRollingException {
  private static final long serialVersionUID = 1L;

  private final Errors error;
  private final transient List<RecordError> recordErrors;

  public AppendRejectedException(Errors error, String message, List<RecordError> recordErrors) {
    super(message, null, false, false);
    this.error = error;
    this.recordErrors = List.copyOf(recordErrors);
  }

  public AppendRejectedException(Errors error, String message) {
    this(error, message, List.of());
  }

  /** The error code for the response. */
  public Errors error() {
    return error;
  }

  /** The invalid records (KIP-467); empty if the batch was rejected as a whole. */
  public List<RecordError> recordErrors() {
    return recordErrors;
  }

  /**
   * An invalid record.
   *
   * @param batchIndex its index in the batch, from 0
   */
  public record RecordError(int batchIndex, String message) {}
}

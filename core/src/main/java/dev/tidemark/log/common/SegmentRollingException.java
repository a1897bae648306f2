package dev.tidemark.log.common;

import org.apache.kafka.common.protocol.Errors;

/**
 * Nothing was appended, because the log is rolling a segment in the background. The caller should
 * try again {@linkplain dev.tidemark.log.LogRolls#afterRoll after the roll}.
 */
public final class SegmentRollingException extends AppendRejectedException {
  private static final long serialVersionUID = 1L;

  public SegmentRollingException(LogId id) {
    super(Errors.KAFKA_STORAGE_ERROR, "The log " + id + " is rolling a new segment. Retry.");
  }
}

package dev.tidemark.log.common;

/** A read below the log start offset or above the log end offset. Carries no stack trace. */
public final class LogOffsetOutOfRangeException extends Exception {
  private static final long serialVersionUID = 1L;

  public LogOffsetOutOfRangeException(
      LogId log, long offset, long logStartOffset, long logEndOffset) {
    super(
        "Offset "
            + offset
            + " of "
            + log
            + " is out of range: the log has the offsets from "
            + logStartOffset
            + " to "
            + logEndOffset
            + " (exclusive).",
        null,
        false,
        false);
  }
}

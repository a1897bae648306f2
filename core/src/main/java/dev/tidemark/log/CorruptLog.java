package dev.tidemark.log;

import java.io.IOException;

/**
 * Bytes that were synced once are damaged now. The message names the file, the position and what to
 * do. The log stays closed; other partitions are not concerned.
 */
public final class CorruptLog extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isLoss;

  public CorruptLog(String message) {
    this(message, false);
  }

  private CorruptLog(String message, boolean isLoss) {
    super(message);
    this.isLoss = isLoss;
  }

  /** A segment file is missing or shorter than the log knows it. */
  static CorruptLog ofLoss(String message) {
    return new CorruptLog(message, true);
  }

  static boolean isLoss(IOException failure) {
    return failure instanceof CorruptLog corrupt && corrupt.isLoss;
  }
}

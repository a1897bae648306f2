package dev.tidemark.log;

import java.io.IOException;

/** Data that was once synced is damaged. The message names the file, the position and the remedy. Other partitions are not affected. */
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

  /** A segment file is missing or shorter than expected. */
  static CorruptLog ofLoss(String message) {
    return new CorruptLog(message, true);
  }

  static boolean isLoss(IOException failure) {
    return failure instanceof CorruptLog corrupt && corrupt.isLoss;
  }
}

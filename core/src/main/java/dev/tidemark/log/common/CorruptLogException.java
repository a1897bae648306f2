package dev.tidemark.log.common;

import java.io.IOException;

/**
 * Data that was once synced is damaged. The message names the file, the position and the remedy.
 * Other partitions are not affected.
 */
public final class CorruptLogException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isLoss;

  public CorruptLogException(String message) {
    this(message, false);
  }

  private CorruptLogException(String message, boolean isLoss) {
    super(message);
    this.isLoss = isLoss;
  }

  /** A segment file is missing or shorter than expected. */
  public static CorruptLogException ofLoss(String message) {
    return new CorruptLogException(message, true);
  }

  public static boolean isLoss(IOException failure) {
    return failure instanceof CorruptLogException corrupt && corrupt.isLoss;
  }
}

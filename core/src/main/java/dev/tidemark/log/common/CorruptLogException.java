package dev.tidemark.log.common;

import java.io.IOException;

/**
 * Data that was once synced is damaged. The message names the file, the position and the remedy.
 * Other partitions are not affected.
 */
public final class CorruptLogException extends IOException {
  private static final long serialVersionUID = 1L;

  private enum Kind {
    DAMAGED,
    LOST,
    CONDEMNED
  }

  private final Kind kind;

  public CorruptLogException(String message) {
    this(message, Kind.DAMAGED);
  }

  private CorruptLogException(String message, Kind kind) {
    super(message);
    this.kind = kind;
  }

  /** A segment file is missing or shorter than expected. */
  public static CorruptLogException ofLoss(String message) {
    return new CorruptLogException(message, Kind.LOST);
  }

  public static boolean isLoss(IOException failure) {
    return failure instanceof CorruptLogException corrupt && corrupt.kind == Kind.LOST;
  }

  /** No patch has fitted the damage, and recovery would not find it again. */
  public static CorruptLogException ofCondemned(String message) {
    return new CorruptLogException(message, Kind.CONDEMNED);
  }

  public static boolean isCondemned(Throwable failure) {
    return failure instanceof CorruptLogException corrupt && corrupt.kind == Kind.CONDEMNED;
  }
}

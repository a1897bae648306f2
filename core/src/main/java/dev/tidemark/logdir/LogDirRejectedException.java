package dev.tidemark.logdir;

/**
 * This broker must not use a log directory, and has changed nothing in it. The message is one line
 * with the directory, the reason and the remedy.
 */
public final class LogDirRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  LogDirRejectedException(String message) {
    super(message);
  }
}

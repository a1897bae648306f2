package dev.tidemark.cli.common;

import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a command, with its exit code. The message is one line with the cause and the
 * remedy.
 */
public final class CommandException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int exitCode;

  private CommandException(int exitCode, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.exitCode = exitCode;
  }

  /** A valid command failed. */
  public static CommandException failed(String message) {
    return new CommandException(ExitCodes.FAILURE, message, null);
  }

  public static CommandException failed(String message, @Nullable Throwable cause) {
    return new CommandException(ExitCodes.FAILURE, message, cause);
  }

  /** Wraps an error from a broker or a client. */
  public static CommandException failed(Throwable cause) {
    String text = FailureText.of(cause);
    return failed(
        cause instanceof TimeoutException
            ? "the broker did not respond in time (" + text + "); see its log"
            : text,
        cause);
  }

  /** The arguments are invalid. */
  public static CommandException usage(String message) {
    return new CommandException(ExitCodes.USAGE, message, null);
  }

  public int exitCode() {
    return exitCode;
  }
}

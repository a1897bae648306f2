package dev.tidemark.cli.common;

import dev.tidemark.config.NearestName;
import dev.tidemark.metadata.EffectiveTopicConfig;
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
            ? "a broker did not respond in time (" + text + "); see 'tidemark doctor'"
            : text + suggestion(text),
        cause);
  }

  /** The broker's own message stays as Kafka words it. */
  private static String suggestion(String error) {
    String prefix = "Unknown topic config name: ";
    String nearest =
        error.startsWith(prefix)
            ? NearestName.find(error.substring(prefix.length()), EffectiveTopicConfig.keys())
            : null;
    return nearest == null ? "" : "; did you mean " + nearest + "?";
  }

  /** The arguments are invalid. */
  public static CommandException usage(String message) {
    return new CommandException(ExitCodes.USAGE, message, null);
  }

  /** The cluster differs from what the command was to compare it with. */
  public static CommandException drift(String message) {
    return new CommandException(ExitCodes.DRIFT, message, null);
  }

  /** A node cannot start until an operator acts. */
  public static CommandException permanent(String message) {
    return new CommandException(ExitCodes.PERMANENT, message, null);
  }

  public int exitCode() {
    return exitCode;
  }
}

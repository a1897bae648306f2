package dev.tidemark.cli.common;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Formats an exception as one line. */
public final class FailureText {
  private FailureText() {}

  /**
   * Unwraps future exceptions and returns the message on one line, or the class name if there is no
   * message.
   */
  public static String of(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof ExecutionException || cause instanceof CompletionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    String message = cause.getMessage();
    if (message == null || message.isBlank()) {
      return cause.getClass().getSimpleName();
    }
    return message.strip().replaceAll("\\s*\\R\\s*", " ");
  }

  /** Like {@link #of}, without a final period, for the middle of a sentence. */
  public static String clause(Throwable failure) {
    return of(failure).replaceFirst("\\.$", "");
  }
}

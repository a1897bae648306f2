package dev.tidemark.metadata;

import dev.tidemark.protocol.ErrorText;
import org.apache.kafka.common.protocol.Errors;

/** Rejects a request, or one item of it, with a Kafka error code. Has no stack trace. */
public final class RejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Errors error;

  public RejectedException(Errors error, String message) {
    super(ErrorText.shorten(message), null, false, false);
    this.error = error;
  }

  public Errors error() {
    return error;
  }

  public String message() {
    return String.valueOf(getMessage());
  }

  /** Converts this to Kafka's exception for the error code. */
  public RuntimeException toApiException() {
    return error.exception(message());
  }
}

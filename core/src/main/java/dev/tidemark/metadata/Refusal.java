package dev.tidemark.metadata;

import dev.tidemark.protocol.ErrorText;
import org.apache.kafka.common.protocol.Errors;

/** One item of a request that was refused; ends the decision about this item only. */
public final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Errors error;

  public Refusal(Errors error, String message) {
    super(ErrorText.shorten(message), null, false, false);
    this.error = error;
  }

  public Errors error() {
    return error;
  }

  public String message() {
    return String.valueOf(getMessage());
  }

  /** The same for callers outside: Kafka's exception for the error. */
  public RuntimeException toApiException() {
    return error.exception(message());
  }
}

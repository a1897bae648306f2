package dev.tidemark.schemas;

import static java.util.Objects.requireNonNull;

/** Ends a request or a conversion. The message is for the user, and may quote their schema. */
public final class RegistryException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_MESSAGE_CHARS = 4_000;

  private final RegistryError error;

  RegistryException(RegistryError error, String message) {
    super(
        message.length() > MAX_MESSAGE_CHARS
            ? message.substring(0, MAX_MESSAGE_CHARS) + "..."
            : message,
        null,
        false,
        false);
    this.error = error;
  }

  public RegistryError error() {
    return error;
  }

  @Override
  public String getMessage() {
    return requireNonNull(super.getMessage());
  }
}

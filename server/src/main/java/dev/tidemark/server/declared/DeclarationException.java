package dev.tidemark.server.declared;

import org.jspecify.annotations.Nullable;

/** A file cannot be read or applied. The message has a line for each problem. */
public final class DeclarationException extends Exception {
  private static final long serialVersionUID = 1L;

  DeclarationException(String message) {
    super(message);
  }

  DeclarationException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}

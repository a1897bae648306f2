package dev.tidemark.config;

import org.jspecify.annotations.Nullable;

/**
 * Thrown for a value in server.properties that prevents startup. The message is one line that names
 * the key, the value and the valid values.
 */
public final class InvalidConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final @Nullable String unresolvedKey;

  public InvalidConfigException(String message) {
    this(message, null);
  }

  InvalidConfigException(String message, @Nullable String unresolvedKey) {
    super(message);
    this.unresolvedKey = unresolvedKey;
  }

  /** The key whose value still has a placeholder, or null if the error is of another kind. */
  public @Nullable String unresolvedKey() {
    return unresolvedKey;
  }

  /** Builds the standard message for one invalid value. */
  public static InvalidConfigException of(String key, String value, String expected) {
    return new InvalidConfigException(
        "Invalid value '" + value + "' for " + key + ": " + expected + ".");
  }
}

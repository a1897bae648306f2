package dev.tidemark.config;

/**
 * Thrown for a value in server.properties that prevents startup. The message is one line that names
 * the key, the value and the valid values.
 */
public final class InvalidConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public InvalidConfigException(String message) {
    super(message);
  }

  /** Builds the standard message for one invalid value. */
  static InvalidConfigException of(String key, String value, String expected) {
    return new InvalidConfigException(
        "Invalid value '" + value + "' for " + key + ": " + expected + ".");
  }
}

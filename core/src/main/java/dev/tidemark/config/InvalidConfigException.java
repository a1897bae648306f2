package dev.tidemark.config;

/**
 * A value in server.properties that the broker cannot start with. The message is one line that
 * names the key, the value and what would be accepted.
 */
public final class InvalidConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public InvalidConfigException(String message) {
    super(message);
  }

  /** The usual message of a single value. */
  static InvalidConfigException of(String key, String value, String expected) {
    return new InvalidConfigException(
        "Invalid value '" + value + "' for " + key + ": " + expected + ".");
  }
}

package dev.tidemark.server.config;

/**
 * A config's value and where the user wrote it.
 *
 * @param origin a variable's name, a file with a line, or an option
 */
public record ConfigEntry(String value, String origin) {
  /** Returns only the origin, since the value may be a secret. */
  @Override
  public String toString() {
    return origin;
  }
}

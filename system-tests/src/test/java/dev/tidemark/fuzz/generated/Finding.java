package dev.tidemark.fuzz.generated;

/** A violated property. */
final class Finding extends AssertionError {
  private static final long serialVersionUID = 1L;

  Finding(String property, Object detail) {
    super(property + ": " + detail);
  }
}

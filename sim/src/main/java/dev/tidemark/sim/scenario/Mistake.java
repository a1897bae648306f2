package dev.tidemark.sim.scenario;

/** A scenario has a syntax error, or a step that cannot be executed. */
public final class Mistake extends RuntimeException {
  private static final long serialVersionUID = 1L;

  Mistake(String message) {
    super(message);
  }

  /** Returns this error with its location prepended. */
  Mistake at(String file, int line) {
    return new Mistake(file + ":" + line + ": " + getMessage());
  }
}

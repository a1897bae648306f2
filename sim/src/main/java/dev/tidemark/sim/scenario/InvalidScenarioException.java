package dev.tidemark.sim.scenario;

/** A scenario has a syntax error, or a step that cannot be executed. */
public final class InvalidScenarioException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidScenarioException(String message) {
    super(message);
  }

  /** Returns this error with its location prepended. */
  InvalidScenarioException at(String file, int line) {
    return new InvalidScenarioException(file + ":" + line + ": " + getMessage());
  }
}

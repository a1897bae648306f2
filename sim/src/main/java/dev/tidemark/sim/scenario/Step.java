package dev.tidemark.sim.scenario;

import java.io.IOException;

/** A phrase of the scenario language, and its action. */
record Step(Phrase phrase, Action action) {
  /** Executes a step. An {@link AssertionError} means that the scenario failed. */
  @FunctionalInterface
  interface Action {
    void run(ScenarioContext context, Phrase.Args args) throws IOException;
  }

  static Step of(String pattern, Action action) {
    return new Step(new Phrase(pattern), action);
  }
}

package dev.tidemark.sim.scenario;

import java.io.IOException;

/** A parsed step line: its line number, text, step and arguments. */
record Sentence(int line, String text, Step step, Phrase.Args args) {
  void run(ScenarioContext context) throws IOException {
    step.action().run(context, args);
  }
}

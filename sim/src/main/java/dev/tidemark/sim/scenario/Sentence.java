package dev.tidemark.sim.scenario;

import java.io.IOException;

/** A parsed step line: its line number, text, step and arguments. */
record Sentence(int line, String text, Step step, Phrase.Said said) {
  void play(Play play) throws IOException {
    step.action().take(play, said);
  }
}

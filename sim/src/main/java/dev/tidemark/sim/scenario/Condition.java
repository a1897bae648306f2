package dev.tidemark.sim.scenario;

import java.io.IOException;

/** A condition that can follow {@code expect} or {@code wait until}. */
record Condition(String pattern, Question question) {
  /** Inspects the cluster. */
  @FunctionalInterface
  interface Question {
    Finding look(Play play, Phrase.Said said) throws IOException;
  }

  /** The expected and the actual value, both in the scenario language. */
  record Finding(String expected, String found) {
    static Finding of(Object expected, Object found) {
      return new Finding(String.valueOf(expected), String.valueOf(found));
    }

    boolean holds() {
      return expected.equals(found);
    }
  }

  Step expect() {
    return Step.of(
        "expect " + pattern,
        (play, said) -> {
          Finding finding = question.look(play, said);
          if (!finding.holds()) {
            throw new AssertionError(
                "expected: " + finding.expected + "\n     there: " + finding.found);
          }
        });
  }

  Step waitUntil() {
    return Step.of(
        "wait until " + pattern,
        (play, said) -> {
          Finding finding = question.look(play, said);
          for (long ms = 0; !finding.holds(); ms += Play.LOOK_MS) {
            if (ms > Play.PATIENCE_MS) {
              throw new AssertionError(
                  "waited for: " + finding.expected + "\n     there: " + finding.found);
            }
            play.stage().cluster.scheduler.runForMs(Play.LOOK_MS);
            finding = question.look(play, said);
          }
          play.stage().settle();
        });
  }
}

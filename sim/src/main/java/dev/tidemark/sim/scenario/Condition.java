package dev.tidemark.sim.scenario;

import java.io.IOException;

/** A condition that can follow {@code expect} or {@code wait until}. */
record Condition(String pattern, Evaluator evaluator) {
  /** Inspects the cluster. */
  @FunctionalInterface
  interface Evaluator {
    Finding evaluate(ScenarioContext context, Phrase.Args args) throws IOException;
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
        (context, args) -> {
          Finding finding = evaluator.evaluate(context, args);
          if (!finding.holds()) {
            throw new AssertionError(
                "expected: " + finding.expected + "\n    actual: " + finding.found);
          }
        });
  }

  Step waitUntil() {
    return Step.of(
        "wait until " + pattern,
        (context, args) -> {
          Finding finding = evaluator.evaluate(context, args);
          for (long ms = 0; !finding.holds(); ms += ScenarioContext.POLL_INTERVAL_MS) {
            if (ms > ScenarioContext.WAIT_TIMEOUT_MS) {
              throw new AssertionError(
                  "waited for: " + finding.expected + "\n    actual: " + finding.found);
            }
            context.stage().cluster.scheduler.runForMs(ScenarioContext.POLL_INTERVAL_MS);
            finding = evaluator.evaluate(context, args);
          }
          context.stage().settle();
        });
  }
}

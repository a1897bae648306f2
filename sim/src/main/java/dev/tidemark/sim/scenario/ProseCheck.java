package dev.tidemark.sim.scenario;

/**
 * Rejects prose that was probably meant as a step, since it would silently not run and the scenario
 * would still pass.
 */
final class ProseCheck {
  private boolean inCodeFence;
  private int lastParagraphLine = -1;

  /** Checks the prose lines of one file, in order; throws {@link InvalidScenarioException}. */
  void check(int number, String line) {
    String text = line.strip();
    if (text.startsWith("```") || text.startsWith("~~~")) {
      inCodeFence = !inCodeFence;
    } else if (!text.isEmpty() && !text.startsWith("#")) {
      // A wrapped sentence may happen to leave words such as "broker 1" on a line of their own.
      boolean wrapped =
          !inCodeFence
              && lastParagraphLine == number - 1
              && text.equals(line)
              && !text.startsWith("expect ");
      if (!wrapped && Vocabulary.isStep(text)) {
        throw misindented(text);
      }
      lastParagraphLine = number;
    }
  }

  static InvalidScenarioException misindented(String step) {
    return new InvalidScenarioException(
        "'%s' reads as a step but would not run; indent it by exactly four spaces, or put it in backticks if it is prose"
            .formatted(step.strip()));
  }
}

package dev.tidemark.sim.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** All steps and conditions of the scenario language. */
final class Vocabulary {
  private static final List<Condition> CONDITIONS =
      Stream.of(
              StateConditions.ALL,
              ResponseConditions.ALL,
              ReadSteps.CONDITIONS,
              TransactionSteps.CONDITIONS,
              LinkSteps.CONDITIONS)
          .flatMap(List::stream)
          .toList();

  private static final List<Step> STEPS =
      Stream.of(
              StageSteps.ALL,
              ClientSteps.ALL,
              ReplicationSteps.ALL,
              OperatorSteps.ALL,
              DelaySteps.ALL,
              ReadSteps.ALL,
              ClockSteps.ALL,
              TransactionSteps.ALL,
              LinkSteps.ALL,
              FaultSteps.ALL,
              CONDITIONS.stream().map(Condition::expect).toList(),
              CONDITIONS.stream().map(Condition::waitUntil).toList())
          .flatMap(List::stream)
          .toList();

  private Vocabulary() {}

  /**
   * All patterns, in the order in which the reference documents them. Conditions lack the leading
   * {@code expect} or {@code wait until}.
   */
  static List<String> patterns() {
    List<String> patterns = new ArrayList<>();
    for (List<Step> steps :
        List.of(
            StageSteps.ALL,
            ClientSteps.ALL,
            ReplicationSteps.ALL,
            OperatorSteps.ALL,
            DelaySteps.ALL,
            ReadSteps.ALL,
            ClockSteps.ALL,
            TransactionSteps.ALL,
            LinkSteps.ALL,
            FaultSteps.ALL)) {
      steps.forEach(step -> patterns.add(step.phrase().toString()));
    }
    CONDITIONS.forEach(condition -> patterns.add(condition.pattern()));
    return patterns;
  }

  static boolean isStep(String text) {
    try {
      Sentence _ = read(0, text);
      return true;
    } catch (InvalidScenarioException e) {
      return false;
    }
  }

  /** Parses a line, or throws an error that lists the expected tokens. */
  static Sentence read(int number, String text) {
    List<String> words =
        Stream.of(text.trim().split("\\s+"))
            .map(word -> word.endsWith(",") ? word.substring(0, word.length() - 1) : word)
            .filter(word -> !word.isEmpty())
            .toList();
    Phrase.Hints hints = new Phrase.Hints();
    for (Step step : STEPS) {
      Phrase.Args args = new Phrase.Args();
      if (step.phrase().matches(words, args, hints)) {
        return new Sentence(number, text, step, args);
      }
    }
    String read = String.join(" ", words.subList(0, hints.reached()));
    throw new InvalidScenarioException(
        (hints.reached() < words.size()
                ? "'" + words.get(hints.reached()) + "' is not understood"
                : "the line is not complete")
            + (read.isEmpty() ? "" : " after '" + read + "'")
            + "; expected "
            + String.join(", ", hints.possible()));
  }
}

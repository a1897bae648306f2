package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NAME;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.SETTINGS;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The steps that set up a scenario's cluster and topic. */
final class StageSteps {
  static final List<Step> ALL =
      List.of(
          Step.of(
              "brokers|broker BROKERS [in rack NAME] [with SETTINGS]",
              (play, said) -> {
                Map<String, String> settings = settings(said);
                if (said.has(NAME)) {
                  settings.put("broker.rack", said.one(NAME));
                }
                play.addBrokers(said.numbers(BROKERS), settings);
              }),
          Step.of("controller with SETTINGS", (play, said) -> play.setController(settings(said))),
          Step.of("seed NUMBER", (play, said) -> play.setSeed(said.number(NUMBER))),
          Step.of(
              "topic NAME on BROKERS [with SETTINGS]",
              (play, said) -> play.raise(said.one(NAME), said.numbers(BROKERS), settings(said))));

  private StageSteps() {}

  static Map<String, String> settings(Phrase.Said said) {
    Map<String, String> settings = new TreeMap<>();
    for (String one : said.all(SETTINGS)) {
      int equals = one.indexOf('=');
      settings.put(one.substring(0, equals), one.substring(equals + 1));
    }
    return settings;
  }
}

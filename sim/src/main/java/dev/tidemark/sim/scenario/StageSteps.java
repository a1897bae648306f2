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
              (context, args) -> {
                Map<String, String> configs = configs(args);
                if (args.has(NAME)) {
                  configs.put("broker.rack", args.one(NAME));
                }
                context.addBrokers(args.numbers(BROKERS), configs);
              }),
          Step.of(
              "controller with SETTINGS", (context, args) -> context.setController(configs(args))),
          Step.of("seed NUMBER", (context, args) -> context.setSeed(args.number(NUMBER))),
          Step.of(
              "topic NAME on BROKERS [with SETTINGS]",
              (context, args) ->
                  context.createStage(args.one(NAME), args.numbers(BROKERS), configs(args))));

  private StageSteps() {}

  static Map<String, String> configs(Phrase.Args args) {
    Map<String, String> configs = new TreeMap<>();
    for (String one : args.all(SETTINGS)) {
      int equals = one.indexOf('=');
      configs.put(one.substring(0, equals), one.substring(equals + 1));
    }
    return configs;
  }
}

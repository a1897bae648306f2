package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.UNIT;

import dev.tidemark.sim.ClusterNode;
import java.util.List;

/** The steps that stop or shift clocks, or delay metadata. */
final class ClockSteps {
  static final List<Step> ALL =
      List.of(
          Step.of(
              "stop the clocks of BROKER",
              (context, args) -> node(context, args).machine().clock().setStopped(true)),
          Step.of(
              "start the clocks of BROKER",
              (context, args) -> node(context, args).machine().clock().setStopped(false)),
          Step.of(
              "put the wall clock of BROKER forward NUMBER UNIT",
              (context, args) -> node(context, args).machine().clock().jumpWallMs(ms(args))),
          Step.of(
              "put the wall clock of BROKER back NUMBER UNIT",
              (context, args) -> node(context, args).machine().clock().jumpWallMs(-ms(args))),
          Step.of(
              "delay the metadata of BROKER by NUMBER UNIT",
              (context, args) -> node(context, args).delayMetadata(ms(args))));

  private ClockSteps() {}

  private static ClusterNode node(ScenarioContext context, Phrase.Args args) {
    return context.stage().node(context.broker(args.number(BROKER)));
  }

  private static long ms(Phrase.Args args) {
    return args.number(NUMBER) * FaultSteps.msPer(args.one(UNIT));
  }
}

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
              (play, said) -> node(play, said).machine().clock().setStopped(true)),
          Step.of(
              "start the clocks of BROKER",
              (play, said) -> node(play, said).machine().clock().setStopped(false)),
          Step.of(
              "put the wall clock of BROKER forward NUMBER UNIT",
              (play, said) -> node(play, said).machine().clock().jumpWallMs(ms(said))),
          Step.of(
              "put the wall clock of BROKER back NUMBER UNIT",
              (play, said) -> node(play, said).machine().clock().jumpWallMs(-ms(said))),
          Step.of(
              "delay the metadata of BROKER by NUMBER UNIT",
              (play, said) -> node(play, said).delayMetadata(ms(said))));

  private ClockSteps() {}

  private static ClusterNode node(Play play, Phrase.Said said) {
    return play.stage().node(play.broker(said.number(BROKER)));
  }

  private static long ms(Phrase.Said said) {
    return said.number(NUMBER) * FaultSteps.msPer(said.one(UNIT));
  }
}

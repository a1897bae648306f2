package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NUMBER;

import dev.tidemark.sim.stage.BackgroundWrites;
import dev.tidemark.sim.stage.ReplicaStage;
import java.util.List;

/** The steps that stall metadata, restart the controller, slow replication, and measure write latency. */
final class DelaySteps {
  static final List<Step> ALL =
      List.of(
          Step.of("stall the metadata of BROKERS", (play, said) -> stall(play, said, true)),
          Step.of("resume the metadata of BROKERS", (play, said) -> stall(play, said, false)),
          Step.of(
              "restart the controller",
              (play, said) -> {
                play.stage().kill(controller(play));
                play.stage().start(controller(play));
              }),
          Step.of("kill the controller", (play, said) -> play.stage().kill(controller(play))),
          Step.of("start the controller", (play, said) -> play.stage().start(controller(play))),
          Step.of("slow BROKER by NUMBER ms", DelaySteps::slow),
          Step.of(
              "send NUMBER background writes to BROKER",
              (play, said) ->
                  play.note(
                      new BackgroundWrites(
                          play.stage(), play.broker(said.number(BROKER)), said.number(NUMBER)))),
          Step.of(
              "expect each background write within NUMBER ms",
              (play, said) -> play.backgroundWrites().requireWithin(said.number(NUMBER))));

  private DelaySteps() {}

  private static List<Integer> controller(Play play) {
    return List.of(play.stage().controller());
  }

  private static void stall(Play play, Phrase.Said said, boolean stalled) {
    for (int id : play.brokers(said.numbers(BROKERS))) {
      play.stage().node(id).stallMetadata(stalled);
    }
    play.stage().settle();
  }

  private static void slow(Play play, Phrase.Said said) {
    String host = ReplicaStage.host(play.broker(said.number(BROKER)));
    for (int from = 1; from <= play.stage().brokers(); from++) {
      play.stage().cluster.network.slow(ReplicaStage.host(from), host, said.number(NUMBER));
    }
  }
}

package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.OFFSET;

import dev.tidemark.sim.stage.ReplicaStage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** The steps that send admin requests. */
final class OperatorSteps {
  static final List<Step> ALL =
      List.of(
          Step.of("elect the preferred leader", (play, said) -> elect(play, false)),
          Step.of("elect any leader", (play, said) -> elect(play, true)),
          Step.of(
              "elect BROKER",
              (play, said) -> {
                ReplicaStage stage = play.stage();
                int wanted = play.broker(said.number(BROKER));
                List<Integer> replicas =
                    Arrays.stream(stage.partition().replicas)
                        .boxed()
                        .filter(id -> id != wanted)
                        .collect(Collectors.toCollection(ArrayList::new));
                replicas.add(0, wanted);
                play.note(stage.operator().reassign(stage.anyBroker(), replicas));
                elect(play, false);
              }),
          Step.of(
              "reassign to BROKERS",
              (play, said) ->
                  play.note(
                      play.stage()
                          .operator()
                          .reassign(
                              play.stage().anyBroker(), play.brokers(said.numbers(BROKERS))))),
          Step.of(
              "cancel the reassignment",
              (play, said) ->
                  play.note(play.stage().operator().reassign(play.stage().anyBroker(), null))),
          Step.of(
              "set SETTINGS on the topic",
              (play, said) ->
                  play.note(
                      play.stage()
                          .operator()
                          .configureTopic(play.stage().anyBroker(), StageSteps.settings(said)))),
          Step.of(
              "set SETTINGS on BROKER",
              (play, said) ->
                  play.note(
                      play.stage()
                          .operator()
                          .configureBroker(
                              play.stage().anyBroker(),
                              play.broker(said.number(BROKER)),
                              StageSteps.settings(said)))),
          Step.of(
              "delete records before OFFSET",
              (play, said) ->
                  play.note(
                      play.stage()
                          .operator()
                          .deleteRecords(play.stage().anyBroker(), said.number(OFFSET)))));

  private OperatorSteps() {}

  private static void elect(Play play, boolean unclean) {
    play.note(play.stage().operator().elect(play.stage().anyBroker(), unclean));
  }
}

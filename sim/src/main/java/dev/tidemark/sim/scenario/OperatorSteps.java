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
          Step.of("elect the preferred leader", (context, args) -> elect(context, false)),
          Step.of("elect any leader", (context, args) -> elect(context, true)),
          Step.of(
              "elect BROKER",
              (context, args) -> {
                ReplicaStage stage = context.stage();
                int target = context.broker(args.number(BROKER));
                List<Integer> replicas =
                    Arrays.stream(stage.partition().replicas)
                        .boxed()
                        .filter(id -> id != target)
                        .collect(Collectors.toCollection(ArrayList::new));
                replicas.add(0, target);
                context.track(stage.operator().reassign(stage.anyBroker(), replicas));
                elect(context, false);
              }),
          Step.of(
              "reassign to BROKERS",
              (context, args) ->
                  context.track(
                      context
                          .stage()
                          .operator()
                          .reassign(
                              context.stage().anyBroker(),
                              context.brokers(args.numbers(BROKERS))))),
          Step.of(
              "cancel the reassignment",
              (context, args) ->
                  context.track(
                      context.stage().operator().reassign(context.stage().anyBroker(), null))),
          Step.of(
              "set SETTINGS on the topic",
              (context, args) ->
                  context.track(
                      context
                          .stage()
                          .operator()
                          .configureTopic(context.stage().anyBroker(), StageSteps.configs(args)))),
          Step.of(
              "set SETTINGS on BROKER",
              (context, args) ->
                  context.track(
                      context
                          .stage()
                          .operator()
                          .configureBroker(
                              context.stage().anyBroker(),
                              context.broker(args.number(BROKER)),
                              StageSteps.configs(args)))),
          Step.of(
              "delete records before OFFSET",
              (context, args) ->
                  context.track(
                      context
                          .stage()
                          .operator()
                          .deleteRecords(context.stage().anyBroker(), args.number(OFFSET)))));

  private OperatorSteps() {}

  private static void elect(ScenarioContext context, boolean unclean) {
    context.track(context.stage().operator().elect(context.stage().anyBroker(), unclean));
  }
}

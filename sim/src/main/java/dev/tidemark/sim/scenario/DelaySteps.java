package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NUMBER;

import dev.tidemark.sim.stage.BackgroundWrites;
import java.util.List;

/**
 * The steps that stall metadata, restart the controller, slow replication, and measure write
 * latency.
 */
final class DelaySteps {
  static final List<Step> ALL =
      List.of(
          Step.of("stall the metadata of BROKERS", (context, args) -> stall(context, args, true)),
          Step.of("resume the metadata of BROKERS", (context, args) -> stall(context, args, false)),
          Step.of(
              "restart the controller",
              (context, args) -> {
                context.stage().kill(controller(context));
                context.stage().start(controller(context));
              }),
          Step.of(
              "kill the controller", (context, args) -> context.stage().kill(controller(context))),
          Step.of(
              "start the controller",
              (context, args) -> context.stage().start(controller(context))),
          Step.of("slow BROKER by NUMBER ms", DelaySteps::slow),
          Step.of(
              "send NUMBER background writes to BROKER",
              (context, args) ->
                  context.track(
                      new BackgroundWrites(
                          context.stage(),
                          context.broker(args.number(BROKER)),
                          args.number(NUMBER)))),
          Step.of(
              "expect each background write within NUMBER ms",
              (context, args) -> context.backgroundWrites().requireWithin(args.number(NUMBER))));

  private DelaySteps() {}

  private static List<Integer> controller(ScenarioContext context) {
    return List.of(context.stage().controller());
  }

  private static void stall(ScenarioContext context, Phrase.Args args, boolean stalled) {
    for (int id : context.brokers(args.numbers(BROKERS))) {
      context.stage().node(id).stallMetadata(stalled);
    }
    context.stage().settle();
  }

  private static void slow(ScenarioContext context, Phrase.Args args) {
    String host = context.stage().host(context.broker(args.number(BROKER)));
    for (int from = 1; from <= context.stage().brokers(); from++) {
      context.stage().cluster.network.slow(context.stage().host(from), host, args.number(NUMBER));
    }
  }
}

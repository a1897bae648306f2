package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NAME;
import static dev.tidemark.sim.scenario.Slot.NODES;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.PEERS;
import static dev.tidemark.sim.scenario.Slot.UNIT;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.stage.ReplicaStage;
import java.io.IOException;
import java.util.List;

/** The steps that inject faults into brokers, disks and links, or advance time. */
final class FaultSteps {
  private static final long MS_PER_S = 1_000;
  private static final long MS_PER_MIN = 60_000;
  private static final long MS_PER_H = 3_600_000;

  static final List<Step> ALL =
      List.of(
          Step.of("kill BROKERS", (context, args) -> context.stage().kill(brokers(context, args))),
          Step.of(
              "kill BROKER whose fetch is still under way",
              (context, args) -> {
                context.stage().node(context.broker(args.number(BROKER))).kill();
                context.stage().settle();
              }),
          Step.of(
              "power off BROKERS",
              (context, args) -> context.stage().losePower(brokers(context, args))),
          Step.of("stop BROKERS", (context, args) -> context.stage().stop(brokers(context, args))),
          Step.of(
              "start BROKERS", (context, args) -> context.stage().start(brokers(context, args))),
          Step.of(
              "freeze BROKERS",
              (context, args) -> {
                brokers(context, args).forEach(id -> context.stage().node(id).machine().freeze());
                context.stage().settle();
              }),
          Step.of(
              "wake BROKERS",
              (context, args) -> {
                brokers(context, args).forEach(id -> context.stage().node(id).machine().wake());
                context.stage().settle();
              }),
          Step.of("cut NODES from PEERS", (context, args) -> cut(context, args, true)),
          Step.of("cut NODES from PEERS one way", (context, args) -> cut(context, args, false)),
          Step.of(
              "refuse connections from the controller to BROKER",
              (context, args) ->
                  context.stage().refuseController(context.broker(args.number(BROKER)))),
          Step.of("heal", (context, args) -> context.stage().heal()),
          Step.of(
              "break the disk under BROKER",
              (context, args) ->
                  context.stage().breakDisk(context.broker(args.number(BROKER)), true)),
          Step.of(
              "mend the disk under BROKER",
              (context, args) ->
                  context.stage().breakDisk(context.broker(args.number(BROKER)), false)),
          Step.of("tear NUMBER bytes off NAME of BROKER", FaultSteps::tear),
          Step.of("delete the file NAME of BROKER", FaultSteps::deleteFile),
          Step.of(
              "damage the first record of BROKER",
              (context, args) -> context.stage().damage(down(context, args))),
          Step.of(
              "remove the replica of BROKER",
              (context, args) -> context.stage().remove(down(context, args))),
          Step.of(
              "replace the disk of BROKER",
              (context, args) -> context.stage().node(down(context, args)).replaceDisk()),
          Step.of(
              "back up the disk of BROKER",
              (context, args) ->
                  context
                      .stage()
                      .node(context.broker(args.number(BROKER)))
                      .machine()
                      .disk()
                      .backUp()),
          Step.of("restore the disk of BROKER", FaultSteps::restore),
          Step.of(
              "wait NUMBER UNIT",
              (context, args) ->
                  context
                      .stage()
                      .cluster
                      .scheduler
                      .runForMs(args.number(NUMBER) * msPer(args.one(UNIT)))));

  private FaultSteps() {}

  private static List<Integer> brokers(ScenarioContext context, Phrase.Args args) {
    return context.brokers(args.numbers(BROKERS));
  }

  private static void cut(ScenarioContext context, Phrase.Args args, boolean bothWays) {
    ReplicaStage stage = context.stage();
    for (int one : nodes(context, args.all(NODES))) {
      for (int other : nodes(context, args.all(PEERS))) {
        stage.cut(one, other);
        if (bothWays) {
          stage.cut(other, one);
        }
      }
    }
    stage.settle();
  }

  private static List<Integer> nodes(ScenarioContext context, List<String> words) {
    return words.stream()
        .filter(word -> !word.equals("the"))
        .map(word ->
            word.equals("controller")
                ? context.stage().controller()
                : context.broker(Integer.parseInt(word)))
        .toList();
  }

  /** Simulates a write that a crash interrupted. */
  private static void tear(ScenarioContext context, Phrase.Args args) throws IOException {
    context.stage().tear(down(context, args), args.one(NAME), args.number(NUMBER));
  }

  /**
   * Deletes a file of the replica. This also works while the broker runs, which can then still read
   * the file if it has it open.
   */
  private static void deleteFile(ScenarioContext context, Phrase.Args args) throws IOException {
    ClusterNode node = context.stage().node(context.broker(args.number(BROKER)));
    Directory partition = node.metadataLogDir().directory(context.stage().dirName());
    if (!partition.exists(args.one(NAME))) {
      throw new InvalidScenarioException(
          "broker %d has no file %s".formatted(node.id(), args.one(NAME)));
    }
    partition.delete(args.one(NAME));
    partition.sync();
  }

  private static void restore(ScenarioContext context, Phrase.Args args) {
    ClusterNode node = context.stage().node(down(context, args));
    if (!node.machine().disk().hasBackup()) {
      throw new InvalidScenarioException(
          "there is no backup; add 'back up the disk of %d' first".formatted(node.id()));
    }
    node.restoreBackup();
  }

  private static int down(ScenarioContext context, Phrase.Args args) {
    int broker = context.broker(args.number(BROKER));
    if (context.stage().node(broker).isRunning()) {
      throw new InvalidScenarioException(
          "broker " + broker + " is running; kill it before its files are changed");
    }
    return broker;
  }

  static long msPer(String unit) {
    return switch (unit) {
      case "s" -> MS_PER_S;
      case "min" -> MS_PER_MIN;
      case "h" -> MS_PER_H;
      default -> 1;
    };
  }
}

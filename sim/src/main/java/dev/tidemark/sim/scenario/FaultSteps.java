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
          Step.of("kill BROKERS", (play, said) -> play.stage().kill(brokers(play, said))),
          Step.of(
              "kill BROKER whose fetch is still under way",
              (play, said) -> {
                play.stage().node(play.broker(said.number(BROKER))).kill();
                play.stage().settle();
              }),
          Step.of("power off BROKERS", (play, said) -> play.stage().losePower(brokers(play, said))),
          Step.of("stop BROKERS", (play, said) -> play.stage().stop(brokers(play, said))),
          Step.of("start BROKERS", (play, said) -> play.stage().start(brokers(play, said))),
          Step.of(
              "freeze BROKERS",
              (play, said) -> {
                brokers(play, said).forEach(id -> play.stage().node(id).machine().freeze());
                play.stage().settle();
              }),
          Step.of(
              "wake BROKERS",
              (play, said) -> {
                brokers(play, said).forEach(id -> play.stage().node(id).machine().wake());
                play.stage().settle();
              }),
          Step.of("cut NODES from PEERS", (play, said) -> cut(play, said, true)),
          Step.of("cut NODES from PEERS one way", (play, said) -> cut(play, said, false)),
          Step.of(
              "refuse connections from the controller to BROKER",
              (play, said) -> play.stage().refuseController(play.broker(said.number(BROKER)))),
          Step.of("heal", (play, said) -> play.stage().heal()),
          Step.of(
              "break the disk under BROKER",
              (play, said) -> play.stage().breakDisk(play.broker(said.number(BROKER)), true)),
          Step.of(
              "mend the disk under BROKER",
              (play, said) -> play.stage().breakDisk(play.broker(said.number(BROKER)), false)),
          Step.of("tear NUMBER bytes off NAME of BROKER", FaultSteps::tear),
          Step.of("delete the file NAME of BROKER", FaultSteps::deleteFile),
          Step.of(
              "damage the first record of BROKER",
              (play, said) -> play.stage().damage(down(play, said))),
          Step.of(
              "remove the replica of BROKER",
              (play, said) -> play.stage().remove(down(play, said))),
          Step.of(
              "replace the disk of BROKER",
              (play, said) -> play.stage().node(down(play, said)).beginAnew()),
          Step.of(
              "back up the disk of BROKER",
              (play, said) ->
                  play.stage().node(play.broker(said.number(BROKER))).machine().disk().backUp()),
          Step.of("restore the disk of BROKER", FaultSteps::restore),
          Step.of(
              "wait NUMBER UNIT",
              (play, said) ->
                  play.stage()
                      .cluster
                      .scheduler
                      .runForMs(said.number(NUMBER) * msPer(said.one(UNIT)))));

  private FaultSteps() {}

  private static List<Integer> brokers(Play play, Phrase.Said said) {
    return play.brokers(said.numbers(BROKERS));
  }

  private static void cut(Play play, Phrase.Said said, boolean bothWays) {
    ReplicaStage stage = play.stage();
    for (int one : nodes(play, said.all(NODES))) {
      for (int other : nodes(play, said.all(PEERS))) {
        stage.cut(one, other);
        if (bothWays) {
          stage.cut(other, one);
        }
      }
    }
    stage.settle();
  }

  private static List<Integer> nodes(Play play, List<String> words) {
    return words.stream()
        .filter(word -> !word.equals("the"))
        .map(
            word ->
                word.equals("controller")
                    ? play.stage().controller()
                    : play.broker(Integer.parseInt(word)))
        .toList();
  }

  /** Simulates a write that a crash interrupted. */
  private static void tear(Play play, Phrase.Said said) throws IOException {
    play.stage().tear(down(play, said), said.one(NAME), said.number(NUMBER));
  }

  /** Also works while the broker runs; it can still read a file that it has open. */
  private static void deleteFile(Play play, Phrase.Said said) throws IOException {
    ClusterNode node = play.stage().node(play.broker(said.number(BROKER)));
    Directory partition = node.folder().directory(play.stage().folderName());
    if (!partition.exists(said.one(NAME))) {
      throw new Mistake("broker %d has no file %s".formatted(node.id(), said.one(NAME)));
    }
    partition.delete(said.one(NAME));
    partition.sync();
  }

  private static void restore(Play play, Phrase.Said said) {
    ClusterNode node = play.stage().node(down(play, said));
    if (!node.machine().disk().hasBackup()) {
      throw new Mistake(
          "there is no backup; write 'back up the disk of %d' first".formatted(node.id()));
    }
    node.restoreBackup();
  }

  private static int down(Play play, Phrase.Said said) {
    int broker = play.broker(said.number(BROKER));
    if (play.stage().node(broker).isRunning()) {
      throw new Mistake("broker " + broker + " runs; kill it before its files are changed");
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

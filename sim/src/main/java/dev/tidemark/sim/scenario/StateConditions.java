package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.EPOCH;
import static dev.tidemark.sim.scenario.Slot.LOG;
import static dev.tidemark.sim.scenario.Slot.MARKS;
import static dev.tidemark.sim.scenario.Slot.OFFSET;

import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.scenario.Condition.Finding;
import dev.tidemark.sim.stage.LostTail;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** The conditions on the state of the partition and its replicas. */
final class StateConditions {
  private static final String NOTHING = "nothing";

  static final List<Condition> ALL =
      List.of(
          new Condition(
              "BROKER leads [in epoch EPOCH]",
              (play, said) ->
                  said.has(EPOCH)
                      ? Finding.of(
                          said.number(BROKER) + " leads in epoch " + said.number(EPOCH),
                          leader(play) + " leads in epoch " + play.stage().partition().leaderEpoch)
                      : Finding.of(said.number(BROKER) + " leads", leader(play) + " leads")),
          new Condition(
              "nobody leads", (play, said) -> Finding.of("nobody leads", leader(play) + " leads")),
          new Condition(
              "ISR is BROKERS",
              (play, said) ->
                  Finding.of(sorted(said.numbers(BROKERS)), text(play.stage().partition().isr))),
          new Condition(
              "ISR is empty",
              (play, said) -> Finding.of(NOTHING, text(play.stage().partition().isr))),
          new Condition(
              "ELR is BROKERS",
              (play, said) ->
                  Finding.of(sorted(said.numbers(BROKERS)), text(play.stage().partition().elr))),
          new Condition(
              "ELR is empty",
              (play, said) -> Finding.of(NOTHING, text(play.stage().partition().elr))),
          new Condition(
              "replicas are BROKERS",
              (play, said) ->
                  Finding.of(
                      sorted(said.numbers(BROKERS)), text(play.stage().partition().replicas))),
          new Condition(
              "LEO of BROKER is OFFSET",
              (play, said) ->
                  Finding.of(said.number(OFFSET), replica(play, said).log().logEndOffset())),
          new Condition(
              "HW of BROKER is OFFSET",
              (play, said) -> Finding.of(said.number(OFFSET), replica(play, said).highWatermark())),
          new Condition(
              "log start of BROKER is OFFSET",
              (play, said) ->
                  Finding.of(said.number(OFFSET), replica(play, said).log().logStartOffset())),
          new Condition(
              "epochs of BROKER are MARKS",
              (play, said) ->
                  Finding.of(
                      String.join(" ", said.all(MARKS)),
                      text(
                          replica(play, said).log().epochStarts().stream()
                              .map(start -> start.epoch() + "@" + start.startOffset())
                              .toList()))),
          new Condition(
              "log of BROKER is LOG",
              (play, said) -> Finding.of(String.join(" ", said.all(LOG)), log(play, said))),
          new Condition(
              "log of BROKER is empty", (play, said) -> Finding.of(NOTHING, log(play, said))),
          new Condition(
              "logs of BROKERS are equal",
              (play, said) -> Finding.of("equal bytes", compare(play, said.numbers(BROKERS)))),
          new Condition(
              "lost tail of BROKER is LOG",
              (play, said) -> Finding.of(String.join(" ", said.all(LOG)), lost(play, said))),
          new Condition(
              "lost tail of BROKER is empty",
              (play, said) -> Finding.of(NOTHING, lost(play, said))));

  private StateConditions() {}

  private static String leader(Play play) {
    int leader = play.stage().partition().leader;
    return leader < 0 ? "nobody" : String.valueOf(leader);
  }

  private static String compare(Play play, List<Integer> brokers) throws IOException {
    for (int broker : play.brokers(brokers)) {
      if (!play.stage().logBytes(broker).equals(play.stage().logBytes(brokers.get(0)))) {
        return "those of " + brokers.get(0) + " and " + broker + " differ";
      }
    }
    return "equal bytes";
  }

  static PartitionReplica replica(Play play, Phrase.Said said) {
    PartitionReplica replica = play.stage().replica(play.broker(said.number(BROKER)));
    if (replica == null) {
      throw new AssertionError("broker " + said.number(BROKER) + " has no replica that runs");
    }
    return replica;
  }

  private static String log(Play play, Phrase.Said said) throws IOException {
    return text(play.stage().log(play.broker(said.number(BROKER))));
  }

  private static String lost(Play play, Phrase.Said said) throws IOException {
    return text(
        play.stage().lostTails(play.broker(said.number(BROKER))).stream()
            .map(LostTail::records)
            .flatMap(List::stream)
            .toList());
  }

  /** Formats records in the scenario language. */
  static String text(List<?> records) {
    return records.isEmpty()
        ? NOTHING
        : records.stream().map(String::valueOf).collect(Collectors.joining(" "));
  }

  private static String text(int[] brokers) {
    return sorted(Arrays.stream(brokers).boxed().toList());
  }

  private static String sorted(List<Integer> brokers) {
    return text(brokers.stream().sorted().toList());
  }
}

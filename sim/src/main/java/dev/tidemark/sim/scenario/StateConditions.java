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
              (context, args) ->
                  args.has(EPOCH)
                      ? Finding.of(
                          args.number(BROKER) + " leads in epoch " + args.number(EPOCH),
                          leader(context)
                              + " leads in epoch "
                              + context.stage().partition().leaderEpoch)
                      : Finding.of(args.number(BROKER) + " leads", leader(context) + " leads")),
          new Condition(
              "nobody leads",
              (context, args) -> Finding.of("nobody leads", leader(context) + " leads")),
          new Condition(
              "ISR is BROKERS",
              (context, args) ->
                  Finding.of(sorted(args.numbers(BROKERS)), text(context.stage().partition().isr))),
          new Condition(
              "ISR is empty",
              (context, args) -> Finding.of(NOTHING, text(context.stage().partition().isr))),
          new Condition(
              "ELR is BROKERS",
              (context, args) ->
                  Finding.of(sorted(args.numbers(BROKERS)), text(context.stage().partition().elr))),
          new Condition(
              "ELR is empty",
              (context, args) -> Finding.of(NOTHING, text(context.stage().partition().elr))),
          new Condition(
              "replicas are BROKERS",
              (context, args) ->
                  Finding.of(
                      sorted(args.numbers(BROKERS)), text(context.stage().partition().replicas))),
          new Condition(
              "LEO of BROKER is OFFSET",
              (context, args) ->
                  Finding.of(args.number(OFFSET), replica(context, args).log().logEndOffset())),
          new Condition(
              "HW of BROKER is OFFSET",
              (context, args) ->
                  Finding.of(args.number(OFFSET), replica(context, args).highWatermark())),
          new Condition(
              "log start of BROKER is OFFSET",
              (context, args) ->
                  Finding.of(args.number(OFFSET), replica(context, args).log().logStartOffset())),
          new Condition(
              "epochs of BROKER are MARKS",
              (context, args) ->
                  Finding.of(
                      String.join(" ", args.all(MARKS)),
                      text(
                          replica(context, args).log().epochs().epochStarts().stream()
                              .map(start -> start.epoch() + "@" + start.startOffset())
                              .toList()))),
          new Condition(
              "log of BROKER is LOG",
              (context, args) -> Finding.of(String.join(" ", args.all(LOG)), log(context, args))),
          new Condition(
              "log of BROKER is empty", (context, args) -> Finding.of(NOTHING, log(context, args))),
          new Condition(
              "logs of BROKERS are equal",
              (context, args) ->
                  Finding.of("equal bytes", compare(context, args.numbers(BROKERS)))),
          new Condition(
              "lost tail of BROKER is LOG",
              (context, args) -> Finding.of(String.join(" ", args.all(LOG)), lost(context, args))),
          new Condition(
              "lost tail of BROKER is empty",
              (context, args) -> Finding.of(NOTHING, lost(context, args))));

  private StateConditions() {}

  private static String leader(ScenarioContext context) {
    int leader = context.stage().partition().leader;
    return leader < 0 ? "nobody" : String.valueOf(leader);
  }

  private static String compare(ScenarioContext context, List<Integer> brokers) throws IOException {
    for (int broker : context.brokers(brokers)) {
      if (!context.stage().logBytes(broker).equals(context.stage().logBytes(brokers.get(0)))) {
        return "those of " + brokers.get(0) + " and " + broker + " differ";
      }
    }
    return "equal bytes";
  }

  static PartitionReplica replica(ScenarioContext context, Phrase.Args args) {
    PartitionReplica replica = context.stage().replica(context.broker(args.number(BROKER)));
    if (replica == null) {
      throw new AssertionError("broker " + args.number(BROKER) + " has no running replica");
    }
    return replica;
  }

  private static String log(ScenarioContext context, Phrase.Args args) throws IOException {
    return text(context.stage().log(context.broker(args.number(BROKER))));
  }

  private static String lost(ScenarioContext context, Phrase.Args args) throws IOException {
    return text(
        context.stage().lostTails(context.broker(args.number(BROKER))).stream()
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

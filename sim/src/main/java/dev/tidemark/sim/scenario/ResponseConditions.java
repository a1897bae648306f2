package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.EPOCH;
import static dev.tidemark.sim.scenario.Slot.ERROR;
import static dev.tidemark.sim.scenario.Slot.MARK;
import static dev.tidemark.sim.scenario.Slot.NAME;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.OFFSET;
import static dev.tidemark.sim.scenario.Slot.OTHER;
import static dev.tidemark.sim.scenario.Slot.OTHER_EPOCH;
import static dev.tidemark.sim.scenario.Slot.RECORD;
import static dev.tidemark.sim.scenario.Slot.RECORDS;

import dev.tidemark.sim.scenario.Condition.Finding;
import dev.tidemark.sim.stage.TopicClient;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** The conditions on responses to clients and operators. */
final class ResponseConditions {
  private static final String NO_RESPONSE = "no answer";
  private static final String EMPTY_BATCH = "an empty batch";
  private static final int NO_BOUND = 1 << 20;

  static final List<Condition> ALL = all();

  private ResponseConditions() {}

  private static List<Condition> all() {
    List<Condition> all = new ArrayList<>();
    all.add(
        new Condition(
            "RECORD is pending", (context, args) -> Finding.of("pending", outcome(context, args))));
    all.add(
        new Condition(
            "RECORD is acknowledged [at OFFSET]",
            (context, args) ->
                args.has(OFFSET)
                    ? Finding.of("acknowledged at " + args.one(OFFSET), outcome(context, args))
                    : Finding.of("acknowledged", outcome(context, args).replaceAll(" at .*", ""))));
    all.add(
        new Condition(
            "RECORD is refused with ERROR",
            (context, args) ->
                Finding.of("refused with " + args.one(ERROR), outcome(context, args))));
    all.add(
        new Condition(
            "the answer is ERROR",
            (context, args) -> Finding.of(args.one(ERROR), context.lastOutcome())));
    all.add(
        new Condition(
            "BROKER sends readers in rack NAME to OTHER",
            (context, args) -> Finding.of(args.one(OTHER), readReplica(context, args))));
    all.add(
        new Condition(
            "BROKER serves readers in rack NAME itself",
            (context, args) -> Finding.of(args.one(BROKER), readReplica(context, args))));
    all.addAll(
        conditionsFor(
            "reading [NUMBER bytes] from BROKER [at OFFSET] [knowing epoch EPOCH] gives",
            List.of("RECORDS", "nothing", EMPTY_BATCH, "ERROR"),
            ResponseConditions::read));
    all.addAll(
        conditionsFor(
            "latest offset at BROKER [knowing epoch EPOCH] is",
            List.of("OFFSET", "MARK", "ERROR"),
            (context, args) -> offset(context, args, ListOffsetsRequest.LATEST_TIMESTAMP)));
    all.addAll(
        conditionsFor(
            "earliest offset at BROKER [knowing epoch EPOCH] is",
            List.of("OFFSET", "MARK", "ERROR"),
            (context, args) -> offset(context, args, ListOffsetsRequest.EARLIEST_TIMESTAMP)));
    all.addAll(
        conditionsFor(
            "end of epoch OTHER_EPOCH at BROKER [knowing epoch EPOCH] is",
            List.of("MARK", "ERROR"),
            ResponseConditions::epochEnd));
    return all;
  }

  /** Sends a query, and describes its response in the scenario language. */
  @FunctionalInterface
  private interface Query {
    String run(ScenarioContext context, Phrase.Args args);
  }

  /** Returns one condition for each kind of result that a query can have. */
  private static List<Condition> conditionsFor(String prefix, List<String> kinds, Query query) {
    return kinds.stream()
        .map(kind ->
            new Condition(
                prefix + " " + kind,
                (context, args) -> Finding.of(expected(kind, args), query.run(context, args))))
        .toList();
  }

  private static String expected(String kind, Phrase.Args args) {
    return switch (kind) {
      case "RECORDS" -> String.join(" ", args.all(RECORDS));
      case "OFFSET" -> args.one(OFFSET);
      case "MARK" -> args.one(MARK);
      case "ERROR" -> args.one(ERROR);
      default -> kind;
    };
  }

  private static String outcome(ScenarioContext context, Phrase.Args args) {
    return ScenarioContext.outcome(context.write(args.one(RECORD)));
  }

  private static int readReplica(ScenarioContext context, Phrase.Args args) {
    int brokerId = context.broker(args.number(BROKER));
    int chosen = context.stage().client().readReplica(brokerId, args.one(NAME));
    return chosen < 0 ? brokerId : chosen;
  }

  private static int epoch(Phrase.Args args) {
    return args.number(EPOCH, TopicClient.NO_EPOCH);
  }

  private static String read(ScenarioContext context, Phrase.Args args) {
    TopicClient.Read read =
        context
            .stage()
            .client()
            .read(
                context.broker(args.number(BROKER)),
                args.number(OFFSET, 0),
                args.number(NUMBER, NO_BOUND),
                epoch(args));
    return text(read);
  }

  static String text(TopicClient.@Nullable Read read) {
    if (read == null) {
      return NO_RESPONSE;
    }
    if (read.error() != Errors.NONE) {
      return read.error().toString();
    }
    // Compaction may leave an empty batch, which lets a consumer advance past its offsets.
    return read.bytes() > 0 && read.records().isEmpty()
        ? EMPTY_BATCH
        : StateConditions.text(read.values());
  }

  private static String offset(ScenarioContext context, Phrase.Args args, long timestamp) {
    var response =
        context
            .stage()
            .client()
            .offset(context.broker(args.number(BROKER)), timestamp, epoch(args));
    if (response == null) {
      return NO_RESPONSE;
    }
    Errors error = Errors.forCode(response.errorCode());
    if (error != Errors.NONE) {
      return error.toString();
    }
    return (args.has(MARK) ? response.leaderEpoch() + "@" : "") + response.offset();
  }

  private static String epochEnd(ScenarioContext context, Phrase.Args args) {
    var response =
        context
            .stage()
            .client()
            .epochEnd(context.broker(args.number(BROKER)), args.number(OTHER_EPOCH), epoch(args));
    if (response == null) {
      return NO_RESPONSE;
    }
    Errors error = Errors.forCode(response.errorCode());
    return error == Errors.NONE
        ? response.leaderEpoch() + "@" + response.endOffset()
        : error.toString();
  }
}

package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.CONFIRM;
import static dev.tidemark.sim.scenario.Slot.LEVEL;
import static dev.tidemark.sim.scenario.Slot.MARK;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.OFFSET;
import static dev.tidemark.sim.scenario.Slot.OTHER;
import static dev.tidemark.sim.scenario.Slot.RECORD;
import static dev.tidemark.sim.scenario.Slot.RECORDS;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.sim.scenario.Condition.Finding;
import java.util.List;

/** The steps for writes that return tokens, reads with a consistency level, and fencing. */
final class ReadSteps {
  private static final String READ =
      "LEVEL read from BROKER [at OFFSET] [within NUMBER ms] [after RECORD] [by CONFIRM]";
  private static final int MAX_BYTES = 1 << 20;

  static final List<Step> ALL =
      List.of(
          Step.of(
              "write RECORDS to BROKER [with ACKS] [as producer PRODUCER [from sequence SEQUENCE]]",
              (context, args) ->
                  context
                      .contracts()
                      .write(
                          context.stage(),
                          context.broker(args.number(BROKER)),
                          args.one(RECORDS),
                          ClientSteps.batch(context, args),
                          ClientSteps.acks(args))),
          Step.of(
              "begin " + READ,
              (context, args) -> {
                startRead(context, args);
                context.stage().settle();
              }),
          Step.of("recreate the topic", (context, args) -> context.stage().recreateTopic()));

  static final List<Condition> CONDITIONS =
      List.of(
          new Condition(
              READ + " gives RECORDS",
              (context, args) ->
                  Finding.of(String.join(" ", args.all(RECORDS)), read(context, args))),
          new Condition(
              READ + " redirects to OTHER",
              (context, args) ->
                  Finding.of("a redirect to " + args.one(OTHER), read(context, args))),
          new Condition(
              "the read gives RECORDS",
              (context, args) ->
                  Finding.of(
                      String.join(" ", args.all(RECORDS)),
                      context.contracts().awaitRead(context.stage()))),
          new Condition(
              "token of RECORD is MARK",
              (context, args) -> {
                Position token = context.contracts().token(args.one(RECORD));
                return Finding.of(args.one(MARK), token.leaderEpoch() + "@" + token.offset());
              }),
          new Condition(
              "the resource accepts RECORD",
              (context, args) -> Finding.of("accepted", use(context, args))),
          new Condition(
              "the resource rejects RECORD",
              (context, args) -> Finding.of("rejected", use(context, args))));

  private ReadSteps() {}

  private static String use(ScenarioContext context, Phrase.Args args) {
    return context.contracts().useResource(args.one(RECORD)) ? "accepted" : "rejected";
  }

  private static String read(ScenarioContext context, Phrase.Args args) {
    startRead(context, args);
    return context.contracts().awaitRead(context.stage());
  }

  private static void startRead(ScenarioContext context, Phrase.Args args) {
    String level = args.one(LEVEL);
    if (level.equals("bounded") != args.has(NUMBER)) {
      throw new InvalidScenarioException(
          "a bound such as 'within 500 ms' is required for a bounded read, and not allowed for others");
    }
    if (level.equals("session") != args.has(RECORD)) {
      throw new InvalidScenarioException(
          "a token such as 'after a' is required for a session read, and not allowed for others");
    }
    ContractRead read =
        new ContractRead(
            context.stage().topic(),
            0,
            args.has(OFFSET) ? args.number(OFFSET) : ContractRead.EARLIEST,
            MAX_BYTES,
            level.equals("linearizable") ? 0 : args.number(NUMBER, -1),
            args.has(RECORD) ? context.contracts().token(args.one(RECORD)) : null,
            args.all(CONFIRM).contains("round"),
            false,
            ContractClient.TIMEOUT_MS);
    context.contracts().startRead(context.stage(), context.broker(args.number(BROKER)), read);
  }
}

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
              (play, said) ->
                  play.contracts()
                      .write(
                          play.stage(),
                          play.broker(said.number(BROKER)),
                          said.one(RECORDS),
                          ClientSteps.batch(play, said),
                          ClientSteps.acks(said))),
          Step.of(
              "begin " + READ,
              (play, said) -> {
                begin(play, said);
                play.stage().settle();
              }),
          Step.of("recreate the topic", (play, said) -> play.stage().recreateTopic()));

  static final List<Condition> CONDITIONS =
      List.of(
          new Condition(
              READ + " gives RECORDS",
              (play, said) -> Finding.of(String.join(" ", said.all(RECORDS)), read(play, said))),
          new Condition(
              READ + " redirects to OTHER",
              (play, said) -> Finding.of("a redirect to " + said.one(OTHER), read(play, said))),
          new Condition(
              "the read gives RECORDS",
              (play, said) ->
                  Finding.of(
                      String.join(" ", said.all(RECORDS)),
                      play.contracts().awaitRead(play.stage()))),
          new Condition(
              "token of RECORD is MARK",
              (play, said) -> {
                Position token = play.contracts().token(said.one(RECORD));
                return Finding.of(said.one(MARK), token.leaderEpoch() + "@" + token.offset());
              }),
          new Condition(
              "the resource accepts RECORD",
              (play, said) -> Finding.of("accepted", use(play, said))),
          new Condition(
              "the resource rejects RECORD",
              (play, said) -> Finding.of("rejected", use(play, said))));

  private ReadSteps() {}

  private static String use(Play play, Phrase.Said said) {
    return play.contracts().useResource(said.one(RECORD)) ? "accepted" : "rejected";
  }

  private static String read(Play play, Phrase.Said said) {
    begin(play, said);
    return play.contracts().awaitRead(play.stage());
  }

  private static void begin(Play play, Phrase.Said said) {
    String level = said.one(LEVEL);
    if (level.equals("bounded") != said.has(NUMBER)) {
      throw new Mistake("a bounded read, and no other, takes a bound such as 'within 500 ms'");
    }
    if (level.equals("session") != said.has(RECORD)) {
      throw new Mistake("a session read, and no other, takes a token such as 'after a'");
    }
    ContractRead read =
        new ContractRead(
            play.stage().topic(),
            0,
            said.has(OFFSET) ? said.number(OFFSET) : ContractRead.EARLIEST,
            MAX_BYTES,
            level.equals("linearizable") ? 0 : said.number(NUMBER, -1),
            said.has(RECORD) ? play.contracts().token(said.one(RECORD)) : null,
            said.all(CONFIRM).contains("round"),
            false,
            ContractClient.TIMEOUT_MS);
    play.contracts().beginRead(play.stage(), play.broker(said.number(BROKER)), read);
  }
}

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
final class AnswerConditions {
  private static final String NO_ANSWER = "no answer";
  private static final String EMPTY_BATCH = "an empty batch";
  private static final int NO_BOUND = 1 << 20;

  static final List<Condition> ALL = all();

  private AnswerConditions() {}

  private static List<Condition> all() {
    List<Condition> all = new ArrayList<>();
    all.add(
        new Condition(
            "RECORD is pending", (play, said) -> Finding.of("pending", outcome(play, said))));
    all.add(
        new Condition(
            "RECORD is acknowledged [at OFFSET]",
            (play, said) ->
                said.has(OFFSET)
                    ? Finding.of("acknowledged at " + said.one(OFFSET), outcome(play, said))
                    : Finding.of("acknowledged", outcome(play, said).replaceAll(" at .*", ""))));
    all.add(
        new Condition(
            "RECORD is refused with ERROR",
            (play, said) -> Finding.of("refused with " + said.one(ERROR), outcome(play, said))));
    all.add(
        new Condition(
            "the answer is ERROR", (play, said) -> Finding.of(said.one(ERROR), play.answer())));
    all.add(
        new Condition(
            "BROKER sends readers in rack NAME to OTHER",
            (play, said) -> Finding.of(said.one(OTHER), readReplica(play, said))));
    all.add(
        new Condition(
            "BROKER serves readers in rack NAME itself",
            (play, said) -> Finding.of(said.one(BROKER), readReplica(play, said))));
    all.addAll(
        answers(
            "reading [NUMBER bytes] from BROKER [at OFFSET] [knowing epoch EPOCH] gives",
            List.of("RECORDS", "nothing", EMPTY_BATCH, "ERROR"),
            AnswerConditions::read));
    all.addAll(
        answers(
            "latest offset at BROKER [knowing epoch EPOCH] is",
            List.of("OFFSET", "MARK", "ERROR"),
            (play, said) -> offset(play, said, ListOffsetsRequest.LATEST_TIMESTAMP)));
    all.addAll(
        answers(
            "earliest offset at BROKER [knowing epoch EPOCH] is",
            List.of("OFFSET", "MARK", "ERROR"),
            (play, said) -> offset(play, said, ListOffsetsRequest.EARLIEST_TIMESTAMP)));
    all.addAll(
        answers(
            "end of epoch OTHER_EPOCH at BROKER [knowing epoch EPOCH] is",
            List.of("MARK", "ERROR"),
            AnswerConditions::epochEnd));
    return all;
  }

  /** Sends a query, and describes its response in the scenario language. */
  @FunctionalInterface
  private interface Answer {
    String tell(Play play, Phrase.Said said);
  }

  /** Returns one condition for each kind of result that a query can have. */
  private static List<Condition> answers(String question, List<String> kinds, Answer query) {
    return kinds.stream()
        .map(
            kind ->
                new Condition(
                    question + " " + kind,
                    (play, said) -> Finding.of(expected(kind, said), query.tell(play, said))))
        .toList();
  }

  private static String expected(String kind, Phrase.Said said) {
    return switch (kind) {
      case "RECORDS" -> String.join(" ", said.all(RECORDS));
      case "OFFSET" -> said.one(OFFSET);
      case "MARK" -> said.one(MARK);
      case "ERROR" -> said.one(ERROR);
      default -> kind;
    };
  }

  private static String outcome(Play play, Phrase.Said said) {
    return Play.outcome(play.write(said.one(RECORD)));
  }

  private static int readReplica(Play play, Phrase.Said said) {
    int asked = play.broker(said.number(BROKER));
    int chosen = play.stage().client().readReplica(asked, said.one(NAME));
    return chosen < 0 ? asked : chosen;
  }

  private static int epoch(Phrase.Said said) {
    return said.number(EPOCH, TopicClient.NO_EPOCH);
  }

  private static String read(Play play, Phrase.Said said) {
    TopicClient.Read read =
        play.stage()
            .client()
            .read(
                play.broker(said.number(BROKER)),
                said.number(OFFSET, 0),
                said.number(NUMBER, NO_BOUND),
                epoch(said));
    return text(read);
  }

  static String text(TopicClient.@Nullable Read read) {
    if (read == null) {
      return NO_ANSWER;
    }
    if (read.error() != Errors.NONE) {
      return read.error().toString();
    }
    // Compaction may leave an empty batch, which lets a consumer advance past its offsets.
    return read.bytes() > 0 && read.records().isEmpty()
        ? EMPTY_BATCH
        : StateConditions.text(read.values());
  }

  private static String offset(Play play, Phrase.Said said, long timestamp) {
    var answer =
        play.stage().client().offset(play.broker(said.number(BROKER)), timestamp, epoch(said));
    if (answer == null) {
      return NO_ANSWER;
    }
    Errors error = Errors.forCode(answer.errorCode());
    if (error != Errors.NONE) {
      return error.toString();
    }
    return (said.has(MARK) ? answer.leaderEpoch() + "@" : "") + answer.offset();
  }

  private static String epochEnd(Play play, Phrase.Said said) {
    var answer =
        play.stage()
            .client()
            .epochEnd(play.broker(said.number(BROKER)), said.number(OTHER_EPOCH), epoch(said));
    if (answer == null) {
      return NO_ANSWER;
    }
    Errors error = Errors.forCode(answer.errorCode());
    return error == Errors.NONE
        ? answer.leaderEpoch() + "@" + answer.endOffset()
        : error.toString();
  }
}

package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.ID;
import static dev.tidemark.sim.scenario.Slot.NAME;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.OFFSET;
import static dev.tidemark.sim.scenario.Slot.RECORDS;
import static dev.tidemark.sim.scenario.Slot.STATE;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.scenario.Condition.Finding;
import dev.tidemark.sim.stage.Errand;
import dev.tidemark.sim.stage.TransactionClient;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The steps and conditions for transactional producers, their coordinator and {@code read_committed} consumers. */
final class TransactionSteps {
  static final List<Step> ALL =
      List.of(
          Step.of("transaction log on BROKERS [with SETTINGS]", TransactionSteps::createLog),
          Step.of("producer NAME starts [with id ID]", (play, said) -> start(play, said, true)),
          Step.of(
              "producer NAME starts [with id ID] using the old protocol",
              (play, said) -> start(play, said, false)),
          ask("producer NAME adds the partition", TransactionClient::addPartition),
          Step.of("producer NAME writes RECORDS to BROKER [with ACKS]", TransactionSteps::write),
          ask("producer NAME commits", producer -> producer.end(true)),
          ask("producer NAME aborts", producer -> producer.end(false)),
          ask("producer NAME bumps its epoch", TransactionClient::init),
          Step.of("hold the markers of BROKER", (play, said) -> hold(play, said, true)),
          Step.of("release the markers of BROKER", (play, said) -> hold(play, said, false)));

  static final List<Condition> CONDITIONS =
      List.of(
          new Condition(
              "LSO of BROKER is OFFSET",
              (play, said) ->
                  Finding.of(
                      said.number(OFFSET), StateConditions.replica(play, said).lastStableOffset())),
          new Condition(
              "read_committed from BROKER [at OFFSET] gives RECORDS",
              (play, said) -> Finding.of(String.join(" ", said.all(RECORDS)), read(play, said))),
          new Condition(
              "BROKER coordinates",
              (play, said) -> Finding.of(said.number(BROKER), play.stage().coordinatorOrNone())),
          new Condition(
              "transaction ID is STATE",
              (play, said) ->
                  Finding.of(said.one(STATE), TransactionClient.state(play.stage(), said.one(ID)))),
          new Condition(
              "producer NAME has epoch NUMBER",
              (play, said) ->
                  Finding.of(said.number(NUMBER), play.producer(said.one(NAME)).epoch())));

  private TransactionSteps() {}

  private static Step ask(String pattern, Function<TransactionClient, Errand> request) {
    return Step.of(
        pattern, (play, said) -> play.note(request.apply(play.producer(said.one(NAME)))));
  }

  private static void createLog(Play play, Phrase.Said said) {
    try {
      play.stage()
          .createTransactionLog(play.brokers(said.numbers(BROKERS)), StageSteps.settings(said));
    } catch (IllegalArgumentException e) {
      throw new Mistake(String.valueOf(e.getMessage()));
    }
  }

  private static void start(Play play, Phrase.Said said, boolean version2) {
    if (!play.stage().hasTransactions()) {
      throw new Mistake("there is no coordinator yet; say 'transaction log on 1' first");
    }
    TransactionClient producer =
        new TransactionClient(play.stage(), said.one(said.has(ID) ? ID : NAME), version2);
    play.note(said.one(NAME), producer);
    play.note(producer.init());
  }

  private static void write(Play play, Phrase.Said said) {
    SimpleRecord[] records = ClientSteps.records(play, said.all(RECORDS));
    TransactionClient producer = play.producer(said.one(NAME));
    int broker = play.broker(said.number(BROKER));
    play.note(said.one(RECORDS), producer.write(broker, ClientSteps.acks(said), records));
    play.stage().settle();
  }

  private static void hold(Play play, Phrase.Said said, boolean held) {
    ClusterNode node = play.stage().node(play.broker(said.number(BROKER)));
    NodeInsight insight = node.insight();
    if (insight == null || !node.isReady()) {
      throw new Mistake("broker " + node.id() + " does not run");
    }
    node.onDataShard(() -> insight.transactions().holdMarkers(held));
    play.stage().settle();
  }

  private static String read(Play play, Phrase.Said said) {
    int broker = play.broker(said.number(BROKER));
    return AnswerConditions.text(
        play.stage().client().readCommitted(broker, said.number(OFFSET, 0)));
  }
}

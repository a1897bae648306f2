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
import dev.tidemark.sim.stage.PendingCall;
import dev.tidemark.sim.stage.TransactionClient;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * The steps and conditions for transactional producers, their coordinator and {@code
 * read_committed} consumers.
 */
final class TransactionSteps {
  static final List<Step> ALL =
      List.of(
          Step.of("transaction log on BROKERS [with SETTINGS]", TransactionSteps::createLog),
          Step.of(
              "producer NAME starts [with id ID]", (context, args) -> start(context, args, true)),
          Step.of(
              "producer NAME starts [with id ID] using the old protocol",
              (context, args) -> start(context, args, false)),
          requestStep("producer NAME adds the partition", TransactionClient::addPartition),
          Step.of("producer NAME writes RECORDS to BROKER [with ACKS]", TransactionSteps::write),
          requestStep("producer NAME commits", producer -> producer.end(true)),
          requestStep("producer NAME aborts", producer -> producer.end(false)),
          requestStep("producer NAME bumps its epoch", TransactionClient::init),
          Step.of("hold the markers of BROKER", (context, args) -> hold(context, args, true)),
          Step.of("release the markers of BROKER", (context, args) -> hold(context, args, false)));

  static final List<Condition> CONDITIONS =
      List.of(
          new Condition(
              "LSO of BROKER is OFFSET",
              (context, args) ->
                  Finding.of(
                      args.number(OFFSET),
                      StateConditions.replica(context, args).lastStableOffset())),
          new Condition(
              "read_committed from BROKER [at OFFSET] gives RECORDS",
              (context, args) ->
                  Finding.of(String.join(" ", args.all(RECORDS)), read(context, args))),
          new Condition(
              "BROKER coordinates",
              (context, args) ->
                  Finding.of(args.number(BROKER), context.stage().coordinatorOrNone())),
          new Condition(
              "transaction ID is STATE",
              (context, args) ->
                  Finding.of(
                      args.one(STATE), TransactionClient.state(context.stage(), args.one(ID)))),
          new Condition(
              "producer NAME has epoch NUMBER",
              (context, args) ->
                  Finding.of(args.number(NUMBER), context.producer(args.one(NAME)).epoch())));

  private TransactionSteps() {}

  private static Step requestStep(
      String pattern, Function<TransactionClient, PendingCall> request) {
    return Step.of(
        pattern, (context, args) -> context.track(request.apply(context.producer(args.one(NAME)))));
  }

  private static void createLog(ScenarioContext context, Phrase.Args args) {
    try {
      context
          .stage()
          .createTransactionLog(context.brokers(args.numbers(BROKERS)), StageSteps.configs(args));
    } catch (IllegalArgumentException e) {
      throw new InvalidScenarioException(String.valueOf(e.getMessage()));
    }
  }

  private static void start(ScenarioContext context, Phrase.Args args, boolean version2) {
    if (!context.stage().hasTransactions()) {
      throw new InvalidScenarioException(
          "there is no coordinator yet; add 'transaction log on 1' first");
    }
    TransactionClient producer =
        new TransactionClient(context.stage(), args.one(args.has(ID) ? ID : NAME), version2);
    context.track(args.one(NAME), producer);
    context.track(producer.init());
  }

  private static void write(ScenarioContext context, Phrase.Args args) {
    SimpleRecord[] records = ClientSteps.records(context, args.all(RECORDS));
    TransactionClient producer = context.producer(args.one(NAME));
    int broker = context.broker(args.number(BROKER));
    context.track(args.one(RECORDS), producer.write(broker, ClientSteps.acks(args), records));
    context.stage().settle();
  }

  private static void hold(ScenarioContext context, Phrase.Args args, boolean held) {
    ClusterNode node = context.stage().node(context.broker(args.number(BROKER)));
    NodeInsight insight = node.insight();
    if (insight == null || !node.isReady()) {
      throw new InvalidScenarioException("broker " + node.id() + " is not running");
    }
    node.onDataShard(() -> insight.transactions().holdMarkers(held));
    context.stage().settle();
  }

  private static String read(ScenarioContext context, Phrase.Args args) {
    int broker = context.broker(args.number(BROKER));
    return ResponseConditions.text(
        context.stage().client().readCommitted(broker, args.number(OFFSET, 0)));
  }
}

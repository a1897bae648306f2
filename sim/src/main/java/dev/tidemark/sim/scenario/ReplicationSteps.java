package dev.tidemark.sim.scenario;

import static dev.tidemark.sim.scenario.Slot.BROKER;
import static dev.tidemark.sim.scenario.Slot.BROKERS;
import static dev.tidemark.sim.scenario.Slot.NUMBER;
import static dev.tidemark.sim.scenario.Slot.OTHER;
import static dev.tidemark.sim.scenario.Slot.OTHER_RATE;
import static dev.tidemark.sim.scenario.Slot.RATE;

import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.sim.stage.ReplicaStage;
import java.util.List;

/** The steps that hold back replication and advance it one frame at a time. */
final class ReplicationSteps {
  static final List<Step> ALL =
      List.of(
          Step.of("hold replication", (context, args) -> context.stage().hold()),
          Step.of(
              "hold replication between BROKER and OTHER",
              (context, args) ->
                  context
                      .stage()
                      .hold(
                          context.broker(args.number(BROKER)), context.broker(args.number(OTHER)))),
          Step.of("release replication", (context, args) -> context.stage().release()),
          Step.of(
              "release replication between BROKER and OTHER",
              (context, args) ->
                  context
                      .stage()
                      .release(
                          context.broker(args.number(BROKER)), context.broker(args.number(OTHER)))),
          Step.of(
              "BROKERS fetch|fetches",
              (context, args) -> {
                for (int follower : context.brokers(args.numbers(BROKERS))) {
                  int leader = leaderOf(context.stage(), follower);
                  context.stage().passFetch(follower, leader);
                  context.stage().passResponse(leader, follower);
                }
              }),
          Step.of(
              "BROKERS ask|asks",
              (context, args) -> {
                for (int follower : context.brokers(args.numbers(BROKERS))) {
                  context.stage().passFetch(follower, leaderOf(context.stage(), follower));
                }
              }),
          Step.of(
              "BROKERS hear|hears [from OTHER]",
              (context, args) -> {
                for (int follower : context.brokers(args.numbers(BROKERS))) {
                  int sender =
                      args.has(OTHER)
                          ? context.broker(args.number(OTHER))
                          : leaderOf(context.stage(), follower);
                  context.stage().passResponse(sender, follower);
                }
              }),
          Step.of(
              "for NUMBER s BROKER gets RATE batches a second [and OTHER fetches OTHER_RATE]",
              ReplicationSteps::load));

  private static final long NS_PER_S = 1_000_000_000;
  private static final long NS_PER_MS = 1_000_000;

  private ReplicationSteps() {}

  private static void load(ScenarioContext context, Phrase.Args args) {
    int leader = context.broker(args.number(BROKER));
    int follower = args.has(OTHER) ? context.broker(args.number(OTHER)) : 0;
    for (int second = 0; second < args.number(NUMBER); second++) {
      long endNs = context.stage().cluster.scheduler.nowNs() + NS_PER_S;
      for (int batch = 0; batch < args.number(RATE); batch++) {
        ClientSteps.produceQuietly(context, leader);
      }
      for (int round = 0; follower > 0 && round < args.number(OTHER_RATE); round++) {
        context.stage().passRound(follower, leader);
      }
      context
          .stage()
          .cluster
          .scheduler
          .runForMs(Math.max(0, endNs - context.stage().cluster.scheduler.nowNs()) / NS_PER_MS);
    }
  }

  private static int leaderOf(ReplicaStage stage, int broker) {
    if (!(stage.replica(broker) instanceof PartitionFollower follower)
        || follower.leaderId() <= 0) {
      throw new InvalidScenarioException("broker " + broker + " is not following a leader");
    }
    if (!stage.isHeld(broker, follower.leaderId())) {
      throw new InvalidScenarioException(
          "broker " + broker + " is replicating freely; add 'hold replication' before this step");
    }
    return follower.leaderId();
  }
}

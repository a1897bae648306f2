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
          Step.of("hold replication", (play, said) -> play.stage().hold()),
          Step.of(
              "hold replication between BROKER and OTHER",
              (play, said) ->
                  play.stage()
                      .hold(play.broker(said.number(BROKER)), play.broker(said.number(OTHER)))),
          Step.of("release replication", (play, said) -> play.stage().release()),
          Step.of(
              "release replication between BROKER and OTHER",
              (play, said) ->
                  play.stage()
                      .release(play.broker(said.number(BROKER)), play.broker(said.number(OTHER)))),
          Step.of(
              "BROKERS fetch|fetches",
              (play, said) -> {
                for (int follower : play.brokers(said.numbers(BROKERS))) {
                  int leader = leaderOf(play.stage(), follower);
                  play.stage().passFetch(follower, leader);
                  play.stage().passAnswer(leader, follower);
                }
              }),
          Step.of(
              "BROKERS ask|asks",
              (play, said) -> {
                for (int follower : play.brokers(said.numbers(BROKERS))) {
                  play.stage().passFetch(follower, leaderOf(play.stage(), follower));
                }
              }),
          Step.of(
              "BROKERS hear|hears [from OTHER]",
              (play, said) -> {
                for (int follower : play.brokers(said.numbers(BROKERS))) {
                  int sender =
                      said.has(OTHER)
                          ? play.broker(said.number(OTHER))
                          : leaderOf(play.stage(), follower);
                  play.stage().passAnswer(sender, follower);
                }
              }),
          Step.of(
              "for NUMBER s BROKER gets RATE batches a second [and OTHER fetches OTHER_RATE]",
              ReplicationSteps::load));

  private static final long NS_PER_S = 1_000_000_000;
  private static final long NS_PER_MS = 1_000_000;

  private ReplicationSteps() {}

  private static void load(Play play, Phrase.Said said) {
    int leader = play.broker(said.number(BROKER));
    int follower = said.has(OTHER) ? play.broker(said.number(OTHER)) : 0;
    for (int second = 0; second < said.number(NUMBER); second++) {
      long endNs = play.stage().cluster.scheduler.nowNs() + NS_PER_S;
      for (int batch = 0; batch < said.number(RATE); batch++) {
        ClientSteps.produceQuietly(play, leader);
      }
      for (int round = 0; follower > 0 && round < said.number(OTHER_RATE); round++) {
        play.stage().passRound(follower, leader);
      }
      play.stage()
          .cluster
          .scheduler
          .runForMs(Math.max(0, endNs - play.stage().cluster.scheduler.nowNs()) / NS_PER_MS);
    }
  }

  private static int leaderOf(ReplicaStage stage, int broker) {
    if (!(stage.replica(broker) instanceof PartitionFollower follower)
        || follower.leaderId() <= 0) {
      throw new Mistake("broker " + broker + " follows nobody now");
    }
    if (!stage.isHeld(broker, follower.leaderId())) {
      throw new Mistake(
          "broker " + broker + " fetches by itself; say 'hold replication' before it is told to");
    }
    return follower.leaderId();
  }
}

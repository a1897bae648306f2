package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.ReplicaRounds;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A distant follower keeps up with partition 0 while it catches up on others. */
class CommitsBesideBacklogTest {
  /** All sizes are divided by this, including the default fetch sizes. */
  private static final int SCALE = 64;

  private record Load(
      int roundTripMs,
      int roundTrips,
      int backlogs,
      int backlogBatchKb,
      int batchKb,
      int gapMs,
      boolean syncs) {}

  @ParameterizedTest
  @CsvSource({"30, 2000, 1, 13, false", "3, 16, 16, 2, true"})
  void overlappingRequestsDoNotDelayItsCommits(
      int backlogs, int backlogBatchKb, int batchKb, int gapMs, boolean syncs) throws Exception {
    Load load = new Load(40, 40, backlogs, backlogBatchKb, batchKb, gapMs, syncs);
    assertThat(meanWaitMs(new TwoBrokers(), load, 10))
        .as("%s", load)
        .isLessThan(1.25 * meanWaitMs(new TwoBrokers(), load, 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void aSyncedPartitionStaysInSync(int maxInFlight) throws Exception {
    TwoBrokers brokers = new TwoBrokers();
    double waitMs = meanWaitMs(brokers, new Load(200, 200, 3, 16, 16, 10, true), maxInFlight);
    brokers.leaders.get(0).checkIsr();
    assertThat(brokers.proposals).as("with commits of %.0f ms", waitMs).isEmpty();
  }

  private static double meanWaitMs(TwoBrokers brokers, Load load, int maxInFlight)
      throws Exception {
    var rounds = new ReplicaRounds(brokers.clock, brokers.timers);
    Wire wire = new Wire(brokers, brokers.newSession(ReplicaSessionConfig.defaults(), rounds));
    wire.oneWayMs = load.roundTripMs / 2;
    var config =
        new ReplicaFetcherConfig(
            500, 1, (10 << 20) / SCALE, (1 << 20) / SCALE, 1_000, 30_000, maxInFlight);
    for (int i = 0; i <= load.backlogs; i++) {
      LogConfig usual = LogConfig.defaults();
      brokers.followerSettings = i == 0 && load.syncs ? usual.withFlushMessages(1) : usual;
      brokers.addPartition();
    }
    brokers.newFetcher(config, wire).add(brokers.followers);
    brokers.timers.advanceMs(8_000);
    for (int i = 0; i < load.roundTrips * 11_000 / load.backlogBatchKb; i++) {
      brokers.produce(1 + i % load.backlogs, value(load.backlogBatchKb));
    }
    PartitionLeader leader = brokers.leaders.get(0);
    double waitedMs = 0;
    for (int ms = 0; ms < load.roundTrips * load.roundTripMs; ms++) {
      if (ms % load.gapMs == 0) {
        brokers.produce(0, value(load.batchKb));
      }
      waitedMs += leader.log().logEndOffset() - leader.highWatermark();
      brokers.timers.advanceMs(1);
      while (brokers.background.size() > 0) {
        brokers.background.runNext();
      }
    }
    return waitedMs / leader.log().logEndOffset();
  }

  /** Half of a batch, since the key repeats the value. */
  private static String value(int batchKb) {
    return "x".repeat(batchKb * 1_000 / SCALE / 2);
  }
}

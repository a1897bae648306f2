package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code flush.messages=1} on a complete broker: acknowledged records survive a power loss. */
class SyncedTopicPowerLossTest {
  private static final long WALL_MS = 1_700_000_000_000L;
  private static final Map<String, String> SYNCING = Map.of("log.flush.interval.messages", "1");
  private static final int SEEDS = 12;
  private static final long LONG_MS = 10_000;
  private static final short ACKS_LEADER = 1;
  private static final short ACKS_ALL = -1;

  @Test
  void recordsAcknowledgedWithAcksAllSurvive() throws IOException {
    for (long seed = 1; seed <= SEEDS; seed++) {
      assertNothingAcknowledgedIsLost(ACKS_ALL, seed);
    }
  }

  @Test
  void recordsAcknowledgedWithAcksOneSurvive() throws IOException {
    for (long seed = 1; seed <= SEEDS; seed++) {
      assertNothingAcknowledgedIsLost(ACKS_LEADER, seed);
    }
  }

  /** An offset that was acknowledged and lost would be given to another record. */
  private static void assertNothingAcknowledgedIsLost(short acks, long seed) throws IOException {
    SimulatedCluster cluster = new SimulatedCluster(seed, null).standalone(SYNCING).startAll();
    Scheduler scheduler = cluster.scheduler;
    VirtualNetwork network = cluster.network;
    ClusterNode broker = cluster.node(1);
    List<Long> before = new SimulatedProducer(client(network, "c1", seed), network, acks).offsets();
    assertThat(scheduler.runUntil(() -> before.size() == 5 + seed, LONG_MS)).isTrue();
    long last = before.get(before.size() - 1); // both producers continue after this offset
    broker.powerLoss();
    broker.start();

    List<Long> after = new SimulatedProducer(client(network, "c2", seed), network, acks).offsets();
    assertThat(scheduler.runUntil(() -> !after.isEmpty(), LONG_MS)).isTrue();
    assertThat(after.get(0)).as("seed %s", seed).isGreaterThan(last);
    assertThat(broker.failures()).isEmpty();
  }

  private static SimNode client(VirtualNetwork network, String host, long seed) {
    return new SimNode(host, network, seed, WALL_MS, 0);
  }
}

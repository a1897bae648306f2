package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.VirtualNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A complete broker and its clients in virtual time, over a virtual network. */
class SimulatedBrokerTest {
  private static final long WALL_MS = 1_700_000_000_000L;

  private final List<String> lines = new ArrayList<>();

  /**
   * Runs two producers through a kill and a network cut, and collects each producer's acknowledged
   * offsets.
   */
  private long run(long seed, List<List<Long>> acknowledged) throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(seed, lines::add).standalone(Map.of()).startAll();
    Scheduler scheduler = cluster.scheduler;
    VirtualNetwork network = cluster.network;
    ClusterNode broker = cluster.node(1);
    SimNode c1 = new SimNode("c1", network, seed, WALL_MS, 100);
    SimNode c2 = new SimNode("c2", network, seed, WALL_MS, -100);
    SimulatedProducer first = new SimulatedProducer(c1, network, "n1", "t");
    SimulatedProducer second = new SimulatedProducer(c2, network, "n1", "t");
    scheduler.runForMs(300);
    broker.kill();
    broker.start();
    scheduler.runForMs(300);
    network.cut("c1", "n1");
    int before = second.offsets().size();
    scheduler.runForMs(300);
    assertThat(second.offsets().size()).as("the other client goes on").isGreaterThan(before);
    network.heal();
    scheduler.runForMs(300);
    assertThat(broker.failures()).isEmpty();
    acknowledged.add(first.offsets());
    acknowledged.add(second.offsets());
    return scheduler.trace().hash();
  }

  @Test
  void producersContinueAfterAKillAndACutAndEachOffsetIsAcknowledgedOnce() throws IOException {
    List<List<Long>> acknowledged = new ArrayList<>();
    long _ = run(1, acknowledged);
    assertThat(acknowledged.get(0)).hasSizeGreaterThan(100).isSorted();
    assertThat(acknowledged.get(1)).hasSizeGreaterThan(100).isSorted();
    List<Long> all = new ArrayList<>(acknowledged.get(0));
    all.addAll(acknowledged.get(1));
    assertThat(all).doesNotHaveDuplicates();
  }

  @Test
  void theSameSeedGivesTheSameRunAndAnotherSeedADifferentOne() throws IOException {
    long hash = run(1, new ArrayList<>());
    List<String> firstRun = List.copyOf(lines);
    lines.clear();
    long again = run(1, new ArrayList<>());
    assertThat(lines).isEqualTo(firstRun);
    assertThat(again).isEqualTo(hash);
    assertThat(run(2, new ArrayList<>())).isNotEqualTo(hash);
  }
}

package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.junit.jupiter.api.Test;

/** A killed process's writes survive in the page cache, however briefly it ran. */
class KilledSoonAfterStartTest {
  private static final String BOTH = "broker,controller";
  private static final long SOON_MS = 300;
  private static final String TOPIC = "t";

  @Test
  void aBrokerThatIsKilledSoonAfterAPowerLossStaysInSync() throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null).formatted(List.of(BOTH, BOTH, BOTH), Map.of()).startAll();
    cluster.node(1).powerLoss();
    cluster.node(1).start();
    cluster.awaitReady();
    assertThat(cluster.create(2, TOPIC, 3, 1)).isEqualTo(Errors.NONE); // one on each node
    cluster.scheduler.runForMs(SOON_MS);

    cluster.node(1).kill();
    cluster.scheduler.runForMs(SOON_MS);
    cluster.node(1).start();
    AtomicBoolean lostIsr = new AtomicBoolean();
    cluster.node(2).setObserver(new IsrWatch(lostIsr));
    cluster.awaitReady();

    assertThat(lostIsr).isFalse();
  }

  @Test
  void aBrokerThatIsKilledBeforeItHasStoredItsEpochStaysEligible() throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null).formatted(List.of(BOTH, BOTH, BOTH), Map.of()).startAll();
    assertThat(cluster.create(2, TOPIC, 3, 1)).isEqualTo(Errors.NONE);
    cluster.scheduler.runForMs(10_000);
    AtomicBoolean lostIsr = new AtomicBoolean();
    cluster.node(2).setObserver(new IsrWatch(lostIsr));

    cluster.node(1).kill();
    for (int start = 0; start < 2; start++) {
      long epoch = epochOfFirstBroker(cluster);
      cluster.node(1).start();
      assertThat(cluster.scheduler.runUntil(() -> epochOfFirstBroker(cluster) > epoch, 60_000))
          .isTrue();
      cluster.node(1).kill();
    }
    cluster.node(1).start();
    cluster.awaitReady();

    assertThat(lostIsr).isFalse();
  }

  private static long epochOfFirstBroker(SimulatedCluster cluster) {
    return Stream.of(cluster.node(2), cluster.node(3))
        .mapToLong(node -> node.insight().committed().cluster().broker(1).epoch())
        .max()
        .orElseThrow();
  }

  /** Records whether a partition ever has no replica that is known to be complete. */
  private record IsrWatch(AtomicBoolean lost) implements NodeObserver {
    @Override
    public void afterControl(ClusterNode node) {
      TopicImage topic =
          Objects.requireNonNull(node.insight()).committed().topics().getTopic(TOPIC);
      if (topic.partitions().values().stream()
          .anyMatch(one -> one.isr.length + one.elr.length == 0)) {
        lost.set(true);
      }
    }
  }
}

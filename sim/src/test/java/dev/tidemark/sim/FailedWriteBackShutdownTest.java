package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.SimNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Acknowledged records survive a shutdown after the kernel has failed to write their pages. */
class FailedWriteBackShutdownTest {
  private static final long LONG_MS = 20_000;
  private static final short ACKS_ALL = -1;

  @ParameterizedTest
  @ValueSource(strings = {"0", "1048576"})
  void acknowledgedRecordsSurvive(String journalBytes) throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null)
            .standalone(
                Map.of("log.flush.interval.messages", "1", "tidemark.journal.bytes", journalBytes))
            .startAll();
    ClusterNode broker = cluster.node(1);
    SimNode client = cluster.newMachine("c1");
    List<Long> before = new SimulatedProducer(client, cluster.network, ACKS_ALL).offsets();
    assertThat(cluster.scheduler.runUntil(() -> before.size() == 20, LONG_MS)).isTrue();
    client.kill();
    String segment = broker.directoryOf("t-0").path() + "/00000000000000000000.log";
    broker.machine().disk().dropUnsyncedPages(segment);

    broker.stop();
    assertThat(cluster.scheduler.runUntil(broker::isStopped, LONG_MS)).isTrue();
    broker.powerLoss();
    broker.start();

    List<Long> after =
        new SimulatedProducer(cluster.newMachine("c2"), cluster.network, ACKS_ALL).offsets();
    assertThat(cluster.scheduler.runUntil(() -> !after.isEmpty(), LONG_MS))
        .as("the partition accepts writes")
        .isTrue();
    assertThat(after.get(0)).isGreaterThan(before.get(before.size() - 1));
  }
}

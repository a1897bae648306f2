package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.replica.stats.TopicStats;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a read leaves behind when an exception interrupts the start of its wait. */
class InterruptedReadsTest {
  private final List<RuntimeException> uncaught = new ArrayList<>();

  private ExceptionTrap setTrap(ClusterNode node, String className, PortCall call) {
    ExceptionTrap trap = ExceptionTrap.within(className, call);
    node.machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));
    return trap;
  }

  @ParameterizedTest
  @ValueSource(strings = {"DelayedFetch", "ReadWait"})
  void aFetchWhoseTimerWasNotScheduledDoesNotReadLater(String className) throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    String maxStalenessMs = className.equals("ReadWait") ? "0" : "-1";
    cluster.create(
        "a", List.of(1), ReadConfig.MAX_STALENESS_MS, maxStalenessMs, ReadConfig.CONFIRM, "round");
    ExceptionTrap trap = setTrap(cluster.broker(1), className, PortCall.TIMER);
    cluster.awaitResult(cluster.fetch(1, "a", 0, 100, ""));
    TopicStats stats = new TopicStats(null);
    cluster.leader(1, "a").setStats(stats);

    assertThat(cluster.produceAll(1, "a", "x")).isEqualTo(Errors.NONE);
    cluster.runForMs(2_000);

    assertThat(trap.thrown()).isNotNull();
    assertThat(stats.fetchRequests()).as("reads for the failed request").isZero();
    assertThat(uncaught).isEmpty();
  }

  @Test
  void aLeaderServesReadsAfterItsConfirmationRoundWasNotStarted() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 1);
    ClusterNode broker = cluster.broker(1);
    broker.kill();
    broker.drawShards(() -> 2);
    broker.start();
    cluster.await(broker::isReady);
    List<String> topics = List.of("a", "b"); // one is not on the shard that sends heartbeats
    for (String topic : topics) {
      cluster.create(
          topic, List.of(1), ReadConfig.MAX_STALENESS_MS, "3600000", ReadConfig.CONFIRM, "round");
      assertThat(cluster.produceAll(1, topic, "x")).isEqualTo(Errors.NONE);
    }
    ExceptionTrap trap = setTrap(broker, "LeaderGate", PortCall.EXECUTE);

    topics.forEach(topic -> cluster.awaitResult(cluster.fetch(1, topic, 0, 0, "")));

    assertThat(trap.thrown()).isNotNull();
    assertThat(topics).allMatch(topic -> cluster.read(1, topic).equals(List.of("x")));
    assertThat(uncaught).isEmpty();
  }
}

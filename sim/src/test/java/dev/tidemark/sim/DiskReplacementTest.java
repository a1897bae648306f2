package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.InitialVoters;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * "Replacing a disk" of docs/run/replace.md on a broker with log directories a and b. Each holds
 * one replicated and one single-replica topic, and a holds the metadata log.
 */
class DiskReplacementTest {
  private static final List<String> REPLICATED = List.of("r1", "r2");

  private final SeededRandomness randomness = new SeededRandomness(7);
  private ClusterDriver cluster;
  private ClusterNode broker;
  private String singleOnA;
  private String singleOnB;

  @BeforeEach
  void fillBothDirectories() throws IOException {
    cluster = new ClusterDriver(1, 2);
    broker = cluster.broker(1);
    formatAndRestart("a", "b");
    for (String topic : List.of("r1", "r2", "s1", "s2")) {
      cluster.create(topic, REPLICATED.contains(topic) ? List.of(1, 2) : List.of(1));
      assertThat(cluster.produceAll(1, topic, "x")).isEqualTo(Errors.NONE);
    }
    List<String> onA = broker.logDirectories().get(0).list();
    assertThat(onA.contains("r1-0")).isNotEqualTo(onA.contains("r2-0"));
    singleOnA = onA.contains("s1-0") ? "s1" : "s2";
    singleOnB = onA.contains("s1-0") ? "s2" : "s1";
  }

  @Test
  void aReplacedDirectoryRefills() throws IOException {
    formatAndRestart("a", "new");

    assertRefilled();
    assertThat(cluster.read(1, singleOnA)).containsExactly("x");
    assertThat(cluster.read(1, singleOnB)).isEmpty();
  }

  @Test
  void theDirectoryOfTheMetadataLogCanBeReplaced() throws IOException {
    formatAndRestart("new", "b");

    assertRefilled();
    assertThat(cluster.read(1, singleOnA)).isEmpty();
    assertThat(cluster.read(1, singleOnB)).containsExactly("x");
  }

  @Test
  void theDirectoryOfTheMetadataLogCanBeRemoved() {
    restart(List.of("b"), List.of());

    assertRefilled();
    assertThat(cluster.role(1, singleOnA)).isNull();
    assertThat(cluster.read(1, singleOnB)).containsExactly("x");
  }

  @Test
  void aSingleReplicaWaitsForItsRemovedDirectory() {
    restart(List.of("a"), List.of());
    assertRefilled();
    assertThat(cluster.role(1, singleOnB)).isNull();

    restart(List.of("a", "b"), List.of());
    assertRefilled();
    assertThat(cluster.read(1, singleOnB)).containsExactly("x");
  }

  @Test
  void aDirectoryThatFailedAtTheStartIsOfflineUntilReplaced() throws IOException {
    restart(List.of("a", "b"), List.of("b"));
    assertThat(REPLICATED).map(topic -> cluster.isr(topic).size()).containsExactlyInAnyOrder(1, 2);
    assertThat(cluster.role(1, singleOnB)).isNull();

    formatAndRestart("a", "new");
    assertRefilled();
    assertThat(cluster.read(1, singleOnB)).isEmpty();
  }

  @Test
  void aRemovedDirectoryIsReplacedLater() throws IOException {
    restart(List.of("a"), List.of());
    formatAndRestart("a", "new");

    assertRefilled();
    assertThat(cluster.read(1, singleOnB)).isEmpty();
  }

  @Test
  void aVoterWithANewFirstDirectoryKeepsItsOtherReplicas() throws IOException {
    SimulatedCluster voters =
        new SimulatedCluster(1, null)
            .formatted(Collections.nCopies(3, "broker,controller"), Map.of());
    ClusterNode voter = voters.node(1);
    format(voter, "data", "b");
    voters.startAll();
    assertThat(voters.create(1, "t", 2, 3)).isEqualTo(Errors.NONE);
    voters.scheduler.runForMs(10_000);
    voter.kill();

    format(voter, "new", "b");
    voter.start();
    voters.scheduler.runForMs(30_000);

    assertThat(voters.failures()).isEmpty();
    assertThat(voter.logDirectories().get(1).list()).containsAnyOf("t-0", "t-1");
    assertThat(voters.metadata(1, "t").topics().find("t").partitions())
        .map(partition -> partition.isrNodes().size())
        .containsExactly(3, 3);
  }

  private void format(ClusterNode node, String... logDirs) throws IOException {
    node.setLogDirs(List.of(logDirs), List.of());
    LogDirectories.format(
        node.logDirectories(),
        ClusterNode.CLUSTER,
        node.id(),
        new InitialVoters.Unknown(),
        randomness,
        node.machine().clock());
  }

  private void assertRefilled() {
    for (String topic : REPLICATED) {
      assertThat(cluster.isr(topic)).containsExactlyInAnyOrder(1, 2);
      assertThat(cluster.read(1, topic)).containsExactly("x");
    }
  }

  private void formatAndRestart(String... logDirs) throws IOException {
    stop();
    format(broker, logDirs);
    start();
  }

  private void restart(List<String> logDirs, List<String> failed) {
    stop();
    broker.setLogDirs(logDirs, failed);
    start();
  }

  private void stop() {
    broker.stop();
    cluster.await(broker::isStopped);
  }

  private void start() {
    broker.start();
    cluster.runForMs(20_000);
    assertThat(broker.failures()).isEmpty();
  }
}

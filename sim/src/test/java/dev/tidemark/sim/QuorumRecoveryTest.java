package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.metadata.ReplacedDirectories;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Recovers from the loss of voters 2 and 3 on voter 1. Node 4 is a broker. */
class QuorumRecoveryTest {
  private SimulatedCluster cluster;
  private RecoveryDriver driver;

  private void start(long seed) throws IOException {
    cluster = new SimulatedCluster(seed, null);
    driver = new RecoveryDriver(cluster, seed % 2 == 0, false);
    cluster.startAll();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 10L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aRecoveryKeepsTheSurvivorsRecordsAndKeepsOldVotersOut(long seed) throws IOException {
    assertThat(new QuorumLoss(seed, null).run()).isEmpty();
  }

  @Test
  void staticVotersThatRejoinElectNoLeaderAmongThemselves() throws IOException {
    start(2);
    cluster.all().forEach(ClusterNode::kill);
    driver.recover(1);
    for (int id : List.of(2, 3)) {
      MetadataReplacement.rejoin(cluster.node(id).metadataLogDir(), driver.stored(1).lineage());
      cluster.node(id).start();
    }
    cluster.scheduler.runForMs(10_000);
    assertThat(List.of(driver.status(2), driver.status(3))).allMatch(one -> one.endOffset() == 0);
    driver.startNode(1);
    cluster.awaitReady();
    assertThat(driver.superseded).isEmpty();
  }

  @Test
  void aNewNodeFollowsByItselfAndASecondRecoverySupersedesTheFirst() throws IOException {
    start(1);
    cluster.all().forEach(ClusterNode::kill);
    driver.recover(1);
    driver.startNode(1);
    cluster.node(4).replaceDisk();
    driver.startNode(4);
    assertThat(driver.superseded).isEmpty();
    long producerId = driver.newProducerId(4);

    cluster.node(1).kill();
    driver.recover(1);
    driver.startNode(1);
    driver.rejoinOnceStopped(4);
    assertThat(driver.newProducerId(4)).isGreaterThan(producerId);
    assertThat(cluster.node(1).metadataLogDir().list())
        .contains("metadata.replaced.1", "metadata.replaced.2");
  }

  @Test
  void aReplacedDiskThatIsTheLastOneCanRecover() throws IOException {
    start(1);
    ClusterNode node = cluster.node(1);
    node.reportFatalErrorsTo(reason -> reason.contains("was replaced"));
    String directory = LogDirIdentity.read(node.metadataLogDir()).orElseThrow().directoryId() + "";
    var replace =
        AdminRequests.alterConfig(
            ConfigResource.Type.BROKER, "", ReplacedDirectories.key(1), directory);
    var _ = cluster.send(4, ClusterNode.PORT, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, replace);
    cluster.await("node 1 to exit", () -> !node.isRunning());
    cluster.all().forEach(ClusterNode::kill);

    driver.recover(1);
    driver.startNode(1);

    assertThat(driver.status(1).isLeader()).isTrue();
  }

  @Test
  void aPowerLossAtAnyStepLeavesTheOldLogOrTheNewOne() throws IOException {
    start(1);
    driver.create("orders", 1);
    driver.write("orders", "before");
    cluster.all().forEach(ClusterNode::kill);
    ClusterNode node = cluster.node(1);
    VirtualDisk disk = node.machine().disk();
    disk.writeBack();
    String segment = FileNames.of(0, FileNames.LOG);
    byte[] old = node.directoryOf("__cluster_metadata-0").readAll(segment);
    disk.backUp();
    long before = disk.faults().changes();
    driver.recover(1);
    long steps = disk.faults().changes() - before;
    Set<Boolean> outcomes = new TreeSet<>();
    for (int step = 0; step < steps; step++) {
      disk.restore();
      disk.backUp();
      disk.faults().powerOffAt(disk.faults().changes() + step);
      assertThatThrownBy(() -> driver.recover(1)).isInstanceOf(DiskFaults.PowerLossError.class);
      node.powerLoss();
      boolean isCommitted = driver.stored(1).lineage().isRecovered();
      outcomes.add(isCommitted);
      if (!isCommitted) {
        driver.recover(1);
      }
      driver.startNode(1);
      assertThat(driver.read(1, "orders")).containsExactly("before");
      assertThat(node.directoryOf("metadata.replaced.1").readAll(segment)).isEqualTo(old);
      node.kill();
    }
    assertThat(outcomes).containsExactly(false, true);
  }

  @Test
  void aDamagedLogIsRecoveredUpToTheDamage() throws IOException {
    start(1);
    driver.create("orders", 1);
    driver.write("orders", "before");
    Directory log = cluster.node(1).directoryOf("__cluster_metadata-0");
    String segment = FileNames.of(0, FileNames.LOG);
    int intactBytes = (int) log.size(segment);
    driver.create("later", 1);
    cluster.all().forEach(ClusterNode::kill);
    cluster.node(1).machine().disk().rot(log.path() + "/" + segment, intactBytes + 30);

    assertThat(driver.stored(1).damage()).contains("is damaged at position " + intactBytes);
    driver.recover(1);
    driver.startNode(1);
    assertThat(driver.image(1).topics().topicsByName()).containsOnlyKeys("orders");
    assertThat(driver.read(1, "orders")).containsExactly("before");
  }
}

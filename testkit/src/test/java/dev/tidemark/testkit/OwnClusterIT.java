package dev.tidemark.testkit;

import static dev.tidemark.testkit.TidemarkAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;

@Tidemark(topics = "orders", scope = Tidemark.Scope.METHOD)
class OwnClusterIT {
  private static final List<TidemarkCluster> EARLIER = new ArrayList<>();

  @RepeatedTest(2)
  void eachTestHasAClusterThatEndsWithIt(TidemarkCluster cluster) {
    for (TidemarkCluster earlier : EARLIER) {
      assertThatThrownBy(earlier::traffic).hasMessageContaining("the cluster is closed");
    }
    EARLIER.add(cluster);
  }

  @Test
  @Tidemark(brokers = 3, topics = "own")
  void aMethodGetsItsOwnClusterWhichAcceptsAWriteAtTheFirstTry(TidemarkCluster cluster)
      throws IOException {
    BareWrite.acknowledged(cluster, "own");
    assertThat(cluster.state("own", 0)).hasInSync(1, 2, 3).hasCommitted(0);
  }

  @Test
  @Tidemark(inMemory = true, topics = "orders")
  void inMemoryDataOutlivesABrokerAndIsDeletedWithTheCluster(TidemarkCluster cluster, Admin admin)
      throws Exception {
    assumeTrue(Files.isWritable(Path.of("/dev/shm")), "this system has no folder in memory");
    var folders = admin.describeLogDirs(List.of(1)).allDescriptions().get().values();
    Path folder = Path.of(folders.iterator().next().keySet().iterator().next());
    assertThat(folder).startsWith(Path.of("/dev/shm"));
    BareWrite.acknowledged(cluster, "orders");
    cluster.kill(1);
    cluster.start(1);
    cluster.awaitLeader("orders", 0);
    assertThat(cluster.records("orders", 0, 1)).hasSize(1);
    cluster.close();
    assertThat(folder).doesNotExist();
  }

  @Test
  void theReplicaFetchBackoffIsShort(Admin admin) throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
    var config = admin.describeConfigs(List.of(broker)).all().get().values().iterator().next();
    assertThat(config.get("replica.fetch.backoff.ms").value()).isEqualTo("10");
  }
}

package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.Await;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.PreviousRelease;
import java.util.Optional;
import org.apache.kafka.common.ElectionType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rolls a cluster of the previous release to the current code under the load and checks of a {@link
 * FaultRun}.
 */
@Tag("nightly")
class RollingUpgradeIT {
  private static final int RECORDS_PER_STEP = 1_000;

  @Test
  void oldAndNewNodesServeTogetherAndLoseNothing() throws Exception {
    FaultRun run = new FaultRun(1);
    try (NodeCluster cluster = NodeCluster.start(3, PreviousRelease.install())) {
      run.run(cluster, load -> roll(cluster, load));
    }
    System.out.println(run);
  }

  private static void roll(NodeCluster cluster, Load load) throws Exception {
    awaitProgress(load);
    for (NodeUnderTest upgraded : cluster.nodes()) {
      assertThat(command(cluster, "feature upgrade").err()).contains("cannot be set to level 2");
      if (upgraded.id() == 2) {
        upgraded.kill();
      } else {
        upgraded.stop();
      }
      upgraded.install(Installation.get());
      rejoin(cluster, upgraded, load);
      // Old nodes have to register with new controllers and catch up from new leaders as well.
      for (NodeUnderTest old : cluster.nodes().subList(upgraded.id(), cluster.nodes().size())) {
        old.stop();
        rejoin(cluster, old, load);
      }
    }
    String toQuorum = "topic alter " + FaultRun.TOPIC + " --commit majority";
    assertThat(command(cluster, toQuorum).err()).contains("tidemark feature upgrade");
    command(cluster, "feature upgrade").requireSuccess();
    command(cluster, toQuorum).requireSuccess();
    NodeUnderTest first = cluster.nodes().get(0);
    first.kill();
    rejoin(cluster, first, load);
  }

  private static CommandUnderTest command(NodeCluster cluster, String line) {
    return CommandUnderTest.against(cluster.bootstrap(), "", line);
  }

  private static void rejoin(NodeCluster cluster, NodeUnderTest node, Load load) throws Exception {
    awaitProgress(load);
    node.start();
    node.awaitReady();
    cluster.awaitInSync(FaultRun.TOPIC);
    Await.until(
        "preferred leaders",
        () ->
            cluster
                .admin()
                .electLeaders(ElectionType.PREFERRED, null)
                .partitions()
                .get()
                .values()
                .stream()
                .allMatch(Optional::isEmpty));
    awaitProgress(load);
  }

  private static void awaitProgress(Load load) throws Exception {
    load.keepUp();
    int target = load.progress() + RECORDS_PER_STEP;
    Await.until("more acknowledged records", () -> load.progress() >= target);
  }
}

package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.PreviousRelease;
import dev.tidemark.server.Version;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Rolls a cluster of each older release to the current code under the load and checks of a {@link
 * FaultRun}. {@link RollbackIT} covers the last release.
 */
@Tag("nightly")
@Tag("upgrades")
class RollingUpgradeIT {
  @Test
  void from57ce7a5() throws Exception {
    run(
        1,
        PreviousRelease.FIRST,
        "",
        (cluster, load) -> {
          for (NodeUnderTest node : cluster.nodes()) {
            assertThat(command(cluster, "feature upgrade").err())
                .contains("cannot be set to level 6");
            upgrade(cluster, node, PreviousRelease.FIRST, load);
          }
          String toQuorum = "topic alter " + FaultRun.TOPIC + " --commit majority";
          assertThat(command(cluster, toQuorum).err()).contains("tidemark feature upgrade");
          command(cluster, "feature upgrade").requireSuccess();
          command(cluster, toQuorum).requireSuccess();
        });
  }

  /** With several data shards and reads at all levels; the even seed has a majority topic. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void fromB2ce1a1(long seed) throws Exception {
    run(
        seed,
        PreviousRelease.SECOND,
        "tidemark.data.shards=2\ntidemark.http.listener=127.0.0.1:0",
        (cluster, load) -> {
          load.startSessions(cluster, FaultRun.TOPIC);
          for (NodeUnderTest node : cluster.nodes()) {
            upgrade(cluster, node, PreviousRelease.SECOND, load);
          }
          String queue =
              "consume "
                  + FaultRun.TOPIC
                  + " --share-group workers --max-messages 1 --timeout-ms 30000";
          assertThat(command(cluster, queue).exitCode()).isNotZero();
          command(cluster, "feature upgrade").requireSuccess();
          assertThat(command(cluster, queue).requireSuccess().out()).isNotEmpty();
        });
  }

  /** With a majority topic, and groups on a journaled topic that are used at each step. */
  @ParameterizedTest
  @EnumSource(names = {"THIRD", "FOURTH"})
  void from6d35ec63And9f0d4014(PreviousRelease release) throws Exception {
    run(
        2,
        release,
        "tidemark.data.shards=2\ntidemark.http.listener=127.0.0.1:0\nshare.coordinator.state.topic.num.partitions=3",
        (cluster, load) -> {
          load.startSessions(cluster, FaultRun.TOPIC);
          JobQueue jobs = new JobQueue(cluster);
          jobs.assertOnlyNewJobsAreDelivered("before");
          for (NodeUnderTest node : cluster.nodes()) {
            upgrade(cluster, node, release, load);
            jobs.assertOnlyNewJobsAreDelivered("after " + node.id());
          }
          assertThat(command(cluster, "feature upgrade").requireSuccess().out())
              .contains("level 6");
          jobs.assertOnlyNewJobsAreDelivered("upgraded");
        });
  }

  private interface Roll {
    void run(NodeCluster cluster, Load load) throws Exception;
  }

  private static void run(long seed, PreviousRelease release, String config, Roll roll)
      throws Exception {
    FaultRun run = new FaultRun(seed, Set.of()).withStrictLease(true);
    try (NodeCluster cluster = NodeCluster.start(3, config, release.install())) {
      run.run(
          cluster,
          load -> {
            Restarts restarts = new Restarts(cluster, load);
            restarts.awaitProgress();
            roll.run(cluster, load);
            NodeUnderTest first = cluster.nodes().get(0);
            first.kill();
            restarts.rejoin(first);
          });
    }
    System.out.println(run);
  }

  private static void upgrade(
      NodeCluster cluster, NodeUnderTest upgraded, PreviousRelease from, Load load)
      throws Exception {
    if (upgraded.id() == 2) {
      upgraded.kill();
    } else {
      upgraded.stop();
    }
    upgraded.install(Installation.get());
    Restarts restarts = new Restarts(cluster, load);
    restarts.rejoin(upgraded);
    restarts.awaitVersions(
        cluster.nodes().stream()
            .map(node -> node.id() <= upgraded.id() ? Version.current() : from.version())
            .toList());
    // Old nodes have to register with new controllers and catch up from new leaders as well.
    for (NodeUnderTest old : cluster.nodes().subList(upgraded.id(), cluster.nodes().size())) {
      old.stop();
      restarts.rejoin(old);
    }
  }

  private static CommandUnderTest command(NodeCluster cluster, String line) {
    return CommandUnderTest.against(cluster.bootstrap(), "", line);
  }
}

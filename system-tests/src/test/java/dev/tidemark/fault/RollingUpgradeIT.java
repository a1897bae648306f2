package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.PreviousRelease;
import dev.tidemark.server.Version;
import dev.tidemark.testing.Await;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.ElectionType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Rolls a cluster of each previous release to the current code under the load and checks of a
 * {@link FaultRun}.
 */
@Tag("nightly")
class RollingUpgradeIT {
  private static final int RECORDS_PER_STEP = 1_000;

  @Test
  void from57ce7a5() throws Exception {
    run(
        1,
        PreviousRelease.FIRST,
        "",
        (cluster, load) -> {
          for (NodeUnderTest node : cluster.nodes()) {
            assertThat(command(cluster, "feature upgrade").err())
                .contains("cannot be set to level 4");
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

  /** With a majority topic, and a share group on a journaled topic that is used at each step. */
  @Test
  void from6d35ec63() throws Exception {
    run(
        2,
        PreviousRelease.THIRD,
        "tidemark.data.shards=2\ntidemark.http.listener=127.0.0.1:0\nshare.coordinator.state.topic.num.partitions=3",
        (cluster, load) -> {
          load.startSessions(cluster, FaultRun.TOPIC);
          command(cluster, "topic create jobs --partitions 3 --config flush.messages=1")
              .requireSuccess();
          cluster.awaitMetadata();
          command(cluster, "group reset-offsets workers --share --topic jobs --to earliest")
              .requireSuccess();
          assertOnlyNewJobsAreDelivered(cluster, "before");
          for (NodeUnderTest node : cluster.nodes()) {
            upgrade(cluster, node, PreviousRelease.THIRD, load);
            assertOnlyNewJobsAreDelivered(cluster, "after " + node.id());
          }
          assertThat(command(cluster, "feature upgrade").requireSuccess().out())
              .contains("level 4");
          assertOnlyNewJobsAreDelivered(cluster, "upgraded");
        });
  }

  private static void assertOnlyNewJobsAreDelivered(NodeCluster cluster, String job) {
    for (int partition = 0; partition < 3; partition++) {
      CommandUnderTest.against(
              cluster.bootstrap(), job + "\n", "produce jobs --partition " + partition)
          .requireSuccess();
    }
    String work = "consume jobs --share-group workers --max-messages 3 --timeout-ms 60000";
    assertThat(command(cluster, work).requireSuccess().out().lines())
        .containsExactly(job, job, job);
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
            awaitProgress(load);
            roll.run(cluster, load);
            NodeUnderTest first = cluster.nodes().get(0);
            first.kill();
            rejoin(cluster, first, load);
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
    rejoin(cluster, upgraded, load);
    List<String> versions =
        cluster.nodes().stream()
            .map(node -> node.id() <= upgraded.id() ? Version.current() : from.version())
            .toList();
    for (String line : List.of("broker list", "quorum")) {
      Await.until(
          "the versions " + versions + " in " + line,
          () -> {
            String json = command(cluster, line + " --format json").out();
            return new ObjectMapper()
                .readTree(json).findValuesAsText("version").stream()
                    .sorted()
                    .toList()
                    .equals(versions.stream().sorted().toList());
          });
    }
    // Old nodes have to register with new controllers and catch up from new leaders as well.
    for (NodeUnderTest old : cluster.nodes().subList(upgraded.id(), cluster.nodes().size())) {
      old.stop();
      rejoin(cluster, old, load);
    }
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
    load.restartExitedClients();
    int target = load.progress() + RECORDS_PER_STEP;
    Await.until("more acknowledged records", () -> load.progress() >= target);
  }
}

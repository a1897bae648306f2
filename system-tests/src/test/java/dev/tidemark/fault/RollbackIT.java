package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.PreviousRelease;
import dev.tidemark.process.ReturningNode;
import dev.tidemark.server.Version;
import dev.tidemark.testing.Await;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rolls three nodes from the last release to the current code, back, and forward again, under the
 * load and checks of a {@link FaultRun}. It fails if the current code stores or sends something
 * before {@code feature upgrade} that the last release cannot read.
 */
@Tag("slow")
@Tag("fixed")
class RollbackIT {
  /** Gives majority topics and two data shards. */
  private static final long SEED = 4;

  private static final String CONFIG =
      """
      metadata.log.max.record.bytes.between.snapshots=2000
      offsets.topic.num.partitions=3
      share.coordinator.state.topic.num.partitions=3
      group.initial.rebalance.delay.ms=0
      group.share.min.heartbeat.interval.ms=500
      group.share.heartbeat.interval.ms=500
      authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
      super.users=User:ANONYMOUS
      """;

  private static final List<String> CHANGES =
      List.of(
          "topic create later --partitions 2 --config retention.ms=7654321",
          "config set --cluster log.index.interval.bytes=1234",
          "user set alice",
          "acl add --principal User:alice --producer --topic later",
          "quota set --user alice producer_byte_rate=1000000");
  private static final List<String> QUERIES =
      List.of(
          "config describe --topic later",
          "config describe --cluster",
          "user list",
          "acl list",
          "quota list");

  private NodeCluster cluster;
  private List<ReturningNode> nodes;
  private Restarts restarts;
  private JobQueue jobs;

  @Test
  void everyNodeCanReturnToTheLastReleaseUntilFeatureUpgrade() throws Exception {
    FaultRun run = new FaultRun(SEED, Set.of(Feature.TRANSACTIONS, Feature.COMPACTION));
    try (NodeCluster started =
        NodeCluster.start(3, run.config() + CONFIG, PreviousRelease.last().install())) {
      cluster = started;
      nodes = cluster.nodes().stream().map(ReturningNode::new).toList();
      run.run(cluster, this::rollForwardAndBack);
      run.checkLogsAndReads(cluster);
    }
    System.out.println(run);
  }

  private void rollForwardAndBack(Load load) throws Exception {
    load.startSessions(cluster, FaultRun.TOPIC);
    restarts = new Restarts(cluster, load);
    jobs = new JobQueue(cluster);
    jobs.assertOnlyNewJobsAreDelivered("before");

    roll(Installation.get(), Version.current(), 2);
    jobs.assertOnlyNewJobsAreDelivered("on the new release");
    CHANGES.forEach(this::command);
    Path backups = Installation.get().newDirectory("backups");
    CommandUnderTest.run(
            InputStream.nullInputStream(), "backup", "--to=" + backups, "-b", cluster.bootstrap())
        .requireSuccess();
    List<String> changed = describeMetadata();
    long backupMs = lastBackupMs();
    assertThat(backupMs).isPositive();
    assertThat(String.join("", changed)).contains("7654321", "1234", "alice", "1000000");
    for (ReturningNode node : nodes) {
      Await.until("a metadata snapshot", node::hasNewSnapshot);
      Await.until("a compaction", () -> node.log().contains("Compacted " + CompactionLoad.TOPIC));
    }

    roll(PreviousRelease.last().install(), PreviousRelease.last().version(), 1);
    assertThat(nodes.get(0).log()).containsPattern("Replayed [1-9]\\d* bytes of the journal");
    jobs.assertOnlyNewJobsAreDelivered("on the last release");
    assertThat(describeMetadata()).isEqualTo(changed);
    assertThat(lastBackupMs()).isEqualTo(backupMs);

    roll(Installation.get(), Version.current(), 3);
    assertThat(lastBackupMs()).isEqualTo(backupMs);
    endTheWayBack();
    assertThat(describeMetadata()).isEqualTo(changed);
  }

  /** Restarts each node with the release. One is killed, and the others shut down cleanly. */
  private void roll(Installation release, String version, int killedId) throws Exception {
    for (ReturningNode node : nodes) {
      int id = node.node().id();
      if (id == killedId) {
        node.kill();
      } else {
        node.node().stop();
      }
      node.requireNoComplaint();
      node.requireKnownFiles();
      node.install(release);
      restarts.rejoin(node.node());
      node.requireNoComplaint();
      if (id == killedId) {
        jobs.assertOnlyNewJobsAreDelivered(version + " on node " + id);
      }
    }
    restarts.awaitVersions(Collections.nCopies(nodes.size(), version));
  }

  private void endTheWayBack() throws Exception {
    CommandUnderTest upgrade = command("feature upgrade");
    assertThat(upgrade.out()).contains("tidemark.version is at level 6");
    assertThat(upgrade.err()).contains("ends the way back");
    for (ReturningNode node : nodes) {
      node.awaitUpgradedFormat();
    }
    ReturningNode first = nodes.get(0);
    first.kill();
    first.requireNoComplaint();
    first.requireRejectedByLastRelease();
    first.tearLastWrite(FaultRun.TOPIC + "-0");
    first.install(Installation.get());
    restarts.rejoin(first.node());
    jobs.assertOnlyNewJobsAreDelivered("at level 6");
    for (ReturningNode node : nodes) {
      node.requireNoComplaint();
    }
  }

  private List<String> describeMetadata() {
    cluster.awaitMetadata();
    return QUERIES.stream().map(line -> command(line).out()).toList();
  }

  private long lastBackupMs() throws Exception {
    return CommandUnderTest.against(cluster.bootstrap(), "", "doctor --format json")
        .json()
        .at("/lastBackup/timestampMs")
        .asLong();
  }

  private CommandUnderTest command(String line) {
    return CommandUnderTest.against(cluster.bootstrap(), "a password\n", line).requireSuccess();
  }
}

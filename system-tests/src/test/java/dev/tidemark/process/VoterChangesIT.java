package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.testing.FreePorts;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The voter runbooks of docs/run/voters.md, on a cluster set up with controller.quorum.voters. */
@Tag("slow")
@Tag("cluster")
class VoterChangesIT {
  private NodeCluster cluster;

  @Test
  void aLostDiskIsReplacedAndVotersChangeAndMove() throws Exception {
    try (NodeCluster started = NodeCluster.startWithStaticVoters(3)) {
      cluster = started;
      cluster.await(
          "stored voters",
          () ->
              quorum().voters().stream()
                  .noneMatch(voter -> voter.replicaDirectoryId().equals(Uuid.ZERO_UUID)));
      cluster.awaitBrokers();
      cluster.admin().createTopics(List.of(new NewTopic("kept", 3, (short) 3))).all().get();

      replaceDisk(cluster.node(3));
      removeAndAddWithKafkasTool(cluster.node(quorum().leaderId()));
      moveToAnotherPort(cluster.node(2));

      // The replaced and the moved voter are a majority by themselves.
      cluster.node(1).kill();
      cluster.await("a new active controller", () -> quorum().leaderId() != 1);
      cluster.run("topic", "create", "later", "--replication-factor", "1").requireSuccess();
    }
  }

  private QuorumInfo quorum() throws Exception {
    return cluster.admin().describeMetadataQuorum().quorumInfo().get();
  }

  private static void assertRejected(Ran ran, String reason) {
    assertThat(ran.err()).contains(reason);
    assertThat(ran.exitCode()).isEqualTo(1);
  }

  private void replaceDisk(NodeUnderTest node) throws Exception {
    String clusterId = cluster.admin().describeCluster().clusterId().get();
    String config = node.config().toString();
    node.kill();
    Files.move(node.dataDir(), node.dataDir().resolveSibling("lost"));

    assertRejected(
        node.formatWith(
            clusterId,
            "--standalone",
            "--override",
            "controller.quorum.voters=",
            "--override",
            "controller.quorum.bootstrap.servers=" + cluster.controllers()),
        "already has a quorum");
    node.formatWith(clusterId, "--no-initial-controllers").requireSuccess();
    node.start();
    node.awaitReady();

    assertThat(cluster.run("quorum").requireSuccess().err())
        .contains("Node 3 runs on a new directory");
    assertRejected(cluster.run("quorum", "add-voter", "--config", config), "remove-voter 3");
    assertRejected(cluster.run("quorum", "remove-voter", "2"), "no majority");
    cluster.run("quorum", "remove-voter", "3").requireSuccess();
    cluster.run("quorum", "add-voter", "--config", config).requireSuccess();
    assertThat(quorum().voters()).hasSize(3);
    assertThat(cluster.json("quorum").findValuesAsText("directoryId")).contains(directoryId(node));
    cluster.awaitInSync("kept");
  }

  private static String directoryId(NodeUnderTest node) throws IOException {
    return LogDirIdentity.read(new FileDirectory(node.dataDir()))
        .orElseThrow()
        .directoryId()
        .toString();
  }

  private void removeAndAddWithKafkasTool(NodeUnderTest active) throws Exception {
    ToolRun.of(
            "MetadataQuorumCommand",
            "--bootstrap-controller",
            cluster.controllers(),
            "remove-controller",
            "--controller-id",
            "" + active.id(),
            "--controller-directory-id",
            directoryId(active))
        .requireSuccess();
    cluster.await(
        "the former leader as an observer",
        () -> {
          QuorumInfo now = quorum();
          return now.leaderId() != active.id()
              && now.highWatermark() > 0
              && now.observers().stream()
                  .anyMatch(node ->
                      node.replicaId() == active.id() && node.lastCaughtUpTimestamp().isPresent());
        });
    assertThat(quorum().voters()).hasSize(2);

    ToolRun.of(
            "MetadataQuorumCommand",
            "--bootstrap-server",
            cluster.bootstrap(),
            "--command-config",
            active.config().toString(),
            "add-controller")
        .requireSuccess();
    cluster.awaitMetadata();
    assertThat(quorum().voters()).hasSize(3);
  }

  private void moveToAnotherPort(NodeUnderTest node) throws Exception {
    int port = FreePorts.take(1).get(0);
    node.stop();
    Files.writeString(
        node.config(),
        Files.readString(node.config()).replaceFirst("(CONTROLLER://[^:]+:)\\d+", "$1" + port));
    node.start();
    node.awaitReady();
    cluster.await(
        "the new port in the voter set",
        () -> quorum().nodes().get(node.id()).endpoints().get(0).port() == port);
  }
}

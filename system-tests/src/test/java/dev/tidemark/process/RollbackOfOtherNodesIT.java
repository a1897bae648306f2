package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Ran;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The way back for a standalone node, its backup, and nodes that the current code has added. */
@Tag("slow")
@Tag("fixed")
class RollbackOfOtherNodesIT {
  private final List<ReturningNode> nodes = new ArrayList<>();
  private final Installation current = Installation.get();
  private Installation last;
  private DirectNetwork network;
  private Admin admin;

  @BeforeEach
  void install() throws Exception {
    last = PreviousRelease.last().install();
    network = new DirectNetwork(3);
    admin = Admin.create(Map.of("bootstrap.servers", network.clients(1)));
  }

  @AfterEach
  void killNodes() throws Exception {
    admin.close();
    for (ReturningNode node : nodes) {
      node.node().kill();
    }
  }

  @Test
  void aKilledStandaloneNodeAndItsBackupReturnWithAllRecords() throws Exception {
    ReturningNode node = new ReturningNode(NodeUnderTest.standalone(last, network, ""));
    nodes.add(node);
    String backup = last.newDirectory("backup").resolve("main").toString();
    start(node, last);
    command("", "topic create orders --partitions 1 --config flush.messages=1");
    command("old\n", "produce orders");
    run(last, "backup", "--to", backup);

    node.node().stop();
    start(node, current);
    command("new\n", "produce orders");
    node.node().stop(); // which writes a checkpoint and producer snapshots
    start(node, current);
    command("", "group reset-offsets billing --topic orders --to latest");
    run(current, "backup", "--to", backup);
    List<String> written = contents();

    node.kill();
    node.requireKnownFiles();
    start(node, last);
    assertThat(contents()).isEqualTo(written);
    command("returned\n", "produce orders");
    assertThat(run(last, "backup", "--to", backup).out()).contains("generation 3 ");
    run(last, "restore", "--from", backup, "--topic=orders", "--as=copy", "--generation=2");
    assertThat(ThirdReleaseState.read(network.clients(1), "copy", 2)).containsExactly("old", "new");
  }

  private List<String> contents() throws Exception {
    return ClusterContents.read(network.clients(1), admin);
  }

  @Test
  void addedNodesCanReturnUntilFeatureUpgradeAndAreKeptOutAfterward() throws Exception {
    String voter = "controller.quorum.bootstrap.servers=" + network.controller(1);
    ReturningNode founder = add(1, last, voter);
    founder.node().format(List.of("--standalone"));
    start(founder, last);
    ReturningNode joined =
        add(
            2,
            current,
            "controller.quorum.bootstrap.servers=\ntidemark.join=" + network.clients(1));
    ReturningNode controller =
        add(
            3,
            current,
            "%s\nprocess.roles=controller\nlisteners=CONTROLLER://%s"
                .formatted(voter, network.controller(3)));
    String clusterId = admin.describeCluster().clusterId().get();
    controller.node().format(List.of("--cluster-id", clusterId, "--no-initial-controllers"));
    start(joined, current);
    start(controller, current);
    command("", "topic create orders --partitions 1 --replication-factor 2");
    command("kept\n", "produce orders");

    for (ReturningNode node : List.of(joined, controller)) {
      node.node().stop();
      node.requireKnownFiles();
      start(node, last);
    }
    assertThat(CommandUnderTest.against(network.clients(1), "", "feature upgrade").err())
        .contains("cannot be set to level 6");
    for (ReturningNode node : nodes) {
      node.node().stop();
      start(node, current);
    }

    joined.node().stop(); // so that its log directory keeps the old format version
    command("", "feature upgrade");
    controller.awaitUpgradedFormat();
    Ran rejected = joined.runLastRelease();
    assertThat(rejected.exitCode()).isNotZero();
    assertThat(rejected.out() + rejected.err()).contains("UNSUPPORTED_VERSION");
    start(joined, current);
    joined.awaitUpgradedFormat();
    ClusterContents.awaitInSync(admin);
    command("", "verify");

    var lowered = new FeatureUpdate((short) 5, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    admin
        .updateFeatures(Map.of("tidemark.version", lowered), new UpdateFeaturesOptions())
        .all()
        .get();
    controller.node().stop();
    controller.requireRejectedByLastRelease();
    assertThat(ThirdReleaseState.read(network.clients(1), "orders", 1)).containsExactly("kept");
  }

  private ReturningNode add(int id, Installation release, String config) throws Exception {
    Path directory = current.newDirectory("node-" + id);
    ReturningNode node = new ReturningNode(new NodeUnderTest(id, directory, network, config));
    node.install(release);
    nodes.add(node);
    return node;
  }

  private static void start(ReturningNode node, Installation release) throws Exception {
    node.install(release);
    node.node().start();
    node.node().awaitReady();
    node.requireNoComplaint();
  }

  private void command(String input, String line) {
    CommandUnderTest.against(network.clients(1), input, line).requireSuccess();
  }

  private Ran run(Installation release, String... words) throws Exception {
    Map<String, String> server = Map.of("TIDEMARK_BOOTSTRAP_SERVER", network.clients(1));
    return Ran.of(release.command(server, words), "").requireSuccess();
  }
}

package dev.tidemark.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Causes findings on real nodes, follows their remedies as printed, and sees them go. */
@Tag("slow")
@Tag("commands")
class RemediesTest {
  @TempDir Path directory;
  private LocalNodes nodes;
  private final PrintedRemedies remedies =
      new PrintedRemedies(() -> nodes.run(PrintedRemedies.DOCTOR).json());

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private String run(String line) throws IOException {
    return nodes.run(line).requireSuccess().out();
  }

  private void create(String topic, Integer... replicas) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
      admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(replicas))))).all().get();
    }
    nodes.run("produce " + topic, "first").requireSuccess();
  }

  /** A voter change is rejected until the nodes have caught up. */
  private void changeVoters(Callable<CommandUnderTest> command) throws Exception {
    Await.until("the voter change", () -> command.call().exitCode() == 0);
  }

  @Test
  void aClusterThatHasGrownFromOneNodeComesToTolerateALoss() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.config(1).put("tidemark.http.listener", "127.0.0.1:0");
    nodes
        .config(1)
        .put("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
    nodes.config(1).put("tidemark.internal.topics.grow.enable", "false");
    nodes.start(1);
    run(
        "topic create orders -r 1 --config unclean.leader.election.enable=true --config min.insync.replicas=1 --config flush.messages=1000");
    remedies.cure("unclean-election-enabled", "config set");
    remedies.cure("not-synced", "config set");
    remedies.cure("unbounded-staleness", "config set");
    remedies.follow("single-replica", "broker list").requireSuccess();
    run("group reset-offsets readers --to latest --topic orders");
    nodes.start(2, 3);

    String grow = remedies.printed("single-replica", "topic set-replication-factor");
    assertThat(run("contract orders")).contains("$ tidemark " + grow);
    nodes.runOn(1, grow).requireSuccess();
    remedies.cure("min-isr-one", "config set");
    remedies.cure("weak-internal-topic", "topic set-replication-factor");
    remedies.awaitGone("single-replica");
    run("config set --topic orders min.insync.replicas=3");
    remedies.cure("no-spare-replica", "config set");

    assertThat(nodes.run("doctor").out())
        .contains("WARNING weak-quorum", "can lose no node, limited by the quorum.");
    for (int id : List.of(2, 3)) {
      String add = remedies.printed("weak-quorum", "quorum add-voter");
      nodes.stop(id);
      nodes.addControllerRole(id);
      nodes.start(id);
      changeVoters(() -> nodes.runOn(id, add));
    }
    remedies.awaitGone("weak-quorum", "under-replicated");
    assertThat(run("contract")).contains("can lose 1 node");
    assertThat(nodes.run("contract --format json").json().at("/tolerance/nodes/count").asInt())
        .isOne();
    String console = "http://127.0.0.1:" + nodes.node(1).httpPort() + "/dashboard/api/findings";
    assertThat(Http.json(Http.get(console)).get("tolerance").toString())
        .contains("can lose 1 node")
        .doesNotContain("orders");
  }

  @Test
  void replicasAndVotersAreSpreadOverRacksAndADeadBrokerIsRetired() throws Exception {
    nodes = new LocalNodes(directory, 3);
    Map.of(1, "a", 2, "a", 3, "b", 4, "c")
        .forEach((id, rack) -> nodes.config(id).put("broker.rack", rack));
    nodes.addControllerRole(4);
    nodes.start(1, 2, 3, 4);
    create("orders", 1, 2, 3);
    create("pair", 1, 2);
    assertThat(remedies.printed("empty-broker", "balance"))
        .isEqualTo(remedies.printed("single-rack", "balance"))
        .isEqualTo(remedies.printed("rack-loss", "balance"));
    remedies.cure("rack-loss", "balance");
    remedies.awaitGone("empty-broker", "single-rack");
    remedies.cure("no-spare-replica", "topic set-replication-factor");

    String add = remedies.printed("quorum-rack-loss", "quorum add-voter");
    String remove = remedies.printed("quorum-rack-loss", "quorum remove-voter");
    changeVoters(() -> nodes.runOn(4, add));
    changeVoters(() -> nodes.run(remove));
    remedies.awaitGone("no-controller", "quorum-rack-loss");
    assertThat(nodes.run("doctor").out()).contains("can lose 1 rack");

    nodes.stop(3);
    assertThat(nodes.run("doctor").out())
        .as("the only broker of its rack")
        .contains("--replace 3")
        .doesNotContain("broker retire");
    nodes.start(3);
    remedies.awaitGone("no-controller", "broker-fenced", "under-replicated");
    nodes.kill(1);
    run(remedies.printed("broker-fenced", "broker retire"));
    remedies.awaitGone("no-controller", "broker-fenced", "voter-lagging", "under-replicated");
  }

  @Test
  void aReplacedDiskAndADeadMachineGetTheirVotesBack() throws Exception {
    nodes = new LocalNodes(directory, 3);
    nodes.start(1, 2, 3);
    nodes.awaitStoredVoters();
    create("audit", 3, 1, 2);
    create("payments", 3, 1, 2);
    nodes.kill(3);
    remedies.follow("lost-tail", "lost-tail list").requireSuccess();
    remedies.follow("voter-lagging", "quorum").requireSuccess();
    remedies.follow("broker-fenced", "broker list").requireSuccess();
    assertThat(nodes.run("doctor").out())
        .contains(
            "of payments-0 and 1 more may be lost. Acknowledged acks=all records are safe",
            "can lose no node");

    nodes.replaceDisk(3);
    nodes.start(3);
    String add = remedies.printed("voter-disk-replaced", "quorum add-voter");
    remedies.cure("voter-disk-replaced", "quorum remove-voter");
    changeVoters(() -> nodes.run(add.replace("FILE", nodes.configFile(3).toString())));
    remedies.awaitGone("weak-quorum", "under-replicated");
    remedies.follow("lost-tail", "lost-tail drop").requireSuccess();
    remedies.cure("lost-tail", "lost-tail drop");

    nodes.kill(3);
    nodes.addControllerRole(4);
    nodes.launch(4, remedies.printed("broker-fenced", "server"));
    Await.until(
        "the replacement's replicas and vote",
        () -> nodes.run("doctor").out().contains("can lose 1 node"));
    remedies.awaitGone("broker-fenced", "voter-lagging");
  }

  @Test
  void anOutageEndsWithItsLostRecordsReplayed() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.config(3).put("tidemark.leader.lease", "off");
    nodes.start(1, 2, 3);
    remedies.follow("lease-off", "failover").requireSuccess();
    nodes.config(3).remove("tidemark.leader.lease");
    create("orders", 2, 3);
    nodes.stop(3);
    remedies.follow("under-min-isr", "broker list").requireSuccess();
    nodes
        .runOn(1, remedies.printed("under-replicated", "catch-up") + " --sample 100ms")
        .requireSuccess();
    run("config set --topic orders min.insync.replicas=1");
    nodes.run("produce orders", "second").requireSuccess();
    nodes.stop(2);
    nodes.start(3);
    assertThat(remedies.follow("offline", "failover").out()).contains("orders-0");
    run("topic elect --unclean orders");
    nodes.start(2);
    remedies.follow("unclean-election", "lost-tail list").requireSuccess();
    assertThat(remedies.follow("lost-tail", "lost-tail show").out()).contains("second");
    remedies.awaitGone("lease-off", "offline", "under-min-isr", "under-replicated");
    run(remedies.printed("lost-tail", "lost-tail replay") + " --all");
    run(remedies.printed("lost-tail", "lost-tail drop"));
    remedies.awaitGone("lost-tail");
    assertThat(run("consume orders --last 9 -e")).isEqualTo("first\nsecond\n");
  }

  @Test
  void hiddenTopicsAppearWithThePrintedAcl() throws Exception {
    nodes = new LocalNodes(directory, 1).secured();
    nodes.start(1);
    run("topic create orders");
    run("acl add --principal User:alice --cluster --operation describe,describe-configs");
    var alices = new PrintedRemedies(() -> nodes.runAs("alice", PrintedRemedies.DOCTOR, "").json());
    alices.follow("topics-hidden", "acl list").requireSuccess();
    assertThat(alices.doctor().call().get("tolerance").isNull()).isTrue();
    run(alices.printed("topics-hidden", "acl add").replace("USER", "User:alice"));
    alices.awaitGone("topics-hidden");
  }

  @Test
  void aHangingTransactionAndAStrayDirectoryAreRemoved() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.config(1).put("transaction.state.log.num.partitions", "1");
    nodes.start(1);
    create("orders", 1);
    var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", nodes.address(1), "transactional.id", "forgotten"),
            new StringSerializer(),
            new StringSerializer());
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "hangs")).get();
      admin.deleteTopics(List.of(Topic.TRANSACTION_STATE_TOPIC_NAME)).all().get();
    } finally {
      producer.close(Duration.ZERO);
    }
    remedies.cure("hanging-transaction", "transaction abort-hanging");

    Path stray =
        Files.createDirectory(nodes.logDir(1).resolve("old-0." + "0".repeat(22) + "-stray"));
    remedies.follow("stray-directory", "topic list").requireSuccess();
    Files.delete(stray);
    remedies.awaitGone("stray-directory");
  }

  @Test
  void controllerOnlyNodesAreReplacedAndRetired() throws Exception {
    nodes = new LocalNodes(directory, 3);
    List.of(1, 2, 3, 5).forEach(nodes::makeControllerOnly);
    nodes.start(1, 2, 3, 4);
    nodes.awaitStoredVoters();
    nodes.kill(3);
    Await.until(
        "the loss of node 3",
        () -> remedies.printed("voter-lagging", "server").endsWith("--replace 3"));
    nodes.launch(5, remedies.printed("voter-lagging", "server"));
    Await.until(
        "the replacement's vote", () -> nodes.run("doctor").out().contains("can lose 1 node"));

    nodes.kill(2);
    Await.until(
        "the loss of node 2",
        () -> remedies.printed("voter-lagging", "broker retire").contains("retire 2"));
    assertThat(run(remedies.printed("voter-lagging", "broker retire")))
        .contains("Node 2 is retired");
    remedies.awaitGone("no-controller", "voter-lagging");
  }

  @Test
  void aBrokerBehindAWrongAddressLosesItsLeaderships() throws Exception {
    nodes = new LocalNodes(directory, 1);
    nodes.config(3).put("advertised.listeners", "PLAINTEXT://" + nodes.address(5));
    nodes.start(1, 2, 3);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)))) {
      var topic = new NewTopic("orders", Map.of(0, List.of(3, 1, 2)));
      admin.createTopics(List.of(topic)).all().get();
    }

    remedies.follow("broker-unresponsive", "failover").requireSuccess();

    nodes.run("produce orders", "first").requireSuccess();
    nodes.stop(3);
    nodes.config(3).remove("advertised.listeners");
    nodes.start(3);
    remedies.awaitGone("broker-unresponsive");
  }
}

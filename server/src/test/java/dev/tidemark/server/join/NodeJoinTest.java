package dev.tidemark.server.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HostPort;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.NewClusterPermit;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.node.LocalSecurity;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("cluster")
class NodeJoinTest {
  @TempDir Path directory;
  private JoiningNodes nodes;

  @BeforeEach
  void create() throws IOException {
    nodes = new JoiningNodes(directory);
  }

  @AfterEach
  void kill() throws Exception {
    nodes.killAll();
  }

  private Map<String, Object> client(int machine) {
    return Map.of("bootstrap.servers", nodes.client(machine));
  }

  private String form(int founders) {
    return "tidemark.form="
        + IntStream.rangeClosed(1, founders)
            .mapToObj(nodes::controller)
            .collect(Collectors.joining(","));
  }

  private List<Integer> formThree() throws Exception {
    NewClusterPermit.grant(new FileDirectory(nodes.disk(1)));
    return nodes.startTogether(form(3), 1, 2, 3);
  }

  @Test
  void foundersWhoseDisksAreAllMissingFormNoSecondCluster() throws Exception {
    NewClusterPermit.grant(new FileDirectory(nodes.disk(2)));
    formThree();
    String clusterId = nodes.identity(1).clusterId();
    for (int machine = 1; machine <= 3; machine++) {
      nodes.kill(machine);
      assertThat(nodes.disk(machine).resolve(NewClusterPermit.FILE)).doesNotExist();
      Files.move(nodes.disk(machine), directory.resolve("unmounted" + machine));
    }

    List<Future<Integer>> others = List.of(nodes.launch(2, form(3)), nodes.launch(3, form(3)));
    assertThatThrownBy(() -> nodes.start(1, form(3)))
        .hasMessageContainingAll("mount them", nodes.disk(1).toString(), "allow-new-cluster");

    assertThat(others).noneMatch(Future::isDone);
    for (int machine = 1; machine <= 3; machine++) {
      assertThat(nodes.disk(machine).resolve(LogDirIdentity.FILE)).doesNotExist();
      Files.move(nodes.disk(machine), directory.resolve("hidden" + machine));
      Files.move(directory.resolve("unmounted" + machine), nodes.disk(machine));
    }
    for (Future<Integer> waiting : others) {
      assertThatThrownBy(() -> JoiningNodes.idOf(waiting)).hasMessageContaining("start it again");
    }
    assertThat(nodes.startTogether(form(3), 1, 2, 3)).containsExactly(1, 2, 3);
    assertThat(nodes.identity(1).clusterId()).isEqualTo(clusterId);
  }

  @Test
  void aStandaloneNodeGrowsToFiveVotersWhileItServes() throws Exception {
    String[] standalone = {"listeners=B://" + nodes.client(1), "controller.listener.names="};
    BrokerProcess.format(nodes.configs(1, standalone), FormatOptions.DEFAULTS);
    nodes.start(1, standalone);
    String join = "tidemark.join=" + nodes.client(1);
    assertThatThrownBy(() -> nodes.start(2, join))
        .hasMessageContaining("Growing a standalone node");
    nodes.kill(1);
    nodes.start(1);
    try (Admin admin = Admin.create(client(1));
        var producer =
            new KafkaProducer<>(client(1), new StringSerializer(), new StringSerializer())) {
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      var record = new ProducerRecord<String, String>("t", "x");
      AtomicLong written = new AtomicLong(producer.send(record).get().offset());
      Future<List<Integer>> growth =
          CompletableFuture.supplyAsync(() ->
              assertDoesNotThrow(() -> {
                List<Integer> ids = nodes.startTogether(join, 2, 3);
                nodes.awaitVoters(admin, 1, 2, 3);
                ids.add(nodes.start(4, "tidemark.join=" + nodes.controller(2)));
                ids.add(nodes.start(5, "tidemark.join=" + nodes.client(4), "node.id=50"));
                nodes.awaitVoters(admin, 1, 2, 3, 4, 5);
                return ids;
              }));
      Await.until(
          "five voters",
          () -> {
            assertThat(producer.send(record).get().offset()).isEqualTo(written.incrementAndGet());
            return growth.isDone();
          });
      assertThat(growth.get()).containsExactlyInAnyOrder(2, 3, 4, 50);
    }
    nodes.loseDisk(1);
    String rejoin = "tidemark.join=" + nodes.client(2);
    assertThatThrownBy(() -> nodes.start(1, rejoin))
        .hasMessageContaining("only the disk of node 1 has all records of t-0");
    try (Admin admin = Admin.create(client(2))) {
      admin.unregisterBroker(1).all().get();
      assertThat(nodes.start(1, rejoin)).isEqualTo(1);
      nodes.awaitVoters(admin, 1, 2, 3, 4, 5);
    }
  }

  @Test
  void theOnlyFounderRejoinsTheClusterThatHasGrownAndNobodyDependsOnIt() throws Exception {
    assertThatThrownBy(() -> nodes.start(1, form(1))).hasMessageContaining("lists only this node");
    BrokerProcess.format(nodes.configs(1), FormatOptions.DEFAULTS);
    nodes.start(1, form(1));
    String join = "tidemark.join=" + nodes.controller(1);
    String listener = "listeners=B://" + nodes.client(5);
    int brokerId = nodes.start(5, join, "process.roles=broker", listener);
    nodes.startTogether(join, 2, 3);
    try (Admin admin = Admin.create(client(2))) {
      nodes.awaitVoters(admin, 1, 2, 3);
      nodes.start(4, join);
      var cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
      admin
          .incrementalAlterConfigs(
              Map.of(
                  cluster,
                  List.of(set(HealingConfig.ENABLE, "true"), set(HealingConfig.DELAY_MS, "1000"))))
          .all()
          .get();
      nodes.kill(5);
      assertThat(nodes.start(5, join, "process.roles=broker", listener)).isEqualTo(brokerId);
      nodes.loseDisk(1);
      nodes.awaitVoters(admin, 2, 3, 4);
      nodes.kill(5);
      assertThat(nodes.start(5, "process.roles=broker", listener)).isEqualTo(brokerId);

      assertThat(nodes.start(1, form(1))).isEqualTo(1);
      assertThat(nodes.identity(1).clusterId()).isEqualTo(nodes.identity(2).clusterId());
      admin
          .removeRaftVoter(nodes.identity(4).nodeId(), nodes.identity(4).directoryId())
          .all()
          .get();
      nodes.awaitVoters(admin, 1, 2, 3);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSpareThatReturnsAtAnotherAddressStillGetsAVote(boolean isBroker) throws Exception {
    formThree();
    String join = "tidemark.join=" + nodes.controller(1);
    String roles = "process.roles=controller" + (isBroker ? ",broker" : "");
    IntFunction<String> at =
        machine ->
            "listeners="
                + (isBroker ? "B://" + nodes.client(machine) + "," : "")
                + "CONTROLLER://"
                + nodes.controller(machine);
    try (Admin admin = Admin.create(client(1))) {
      nodes.awaitVoters(admin, 1, 2, 3);
      nodes.start(4, join, roles, at.apply(4));
      nodes.kill(4);
      nodes.start(4, roles, at.apply(5));

      admin
          .removeRaftVoter(nodes.identity(3).nodeId(), nodes.identity(3).directoryId())
          .all()
          .get();

      nodes.awaitVoters(admin, 1, 2, 4);
    }
  }

  @Test
  void aSpareHoldsBackItsNewAddressUntilTheFeatureUpgrade() throws Exception {
    formThree();
    String join = "tidemark.join=" + nodes.controller(1);
    try (Admin admin = Admin.create(client(1))) {
      nodes.awaitVoters(admin, 1, 2, 3);
      nodes.start(4, join);
      setLevel(admin, 4, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
      nodes.kill(4);
      nodes.start(
          4, join, "listeners=B://" + nodes.client(5) + ",CONTROLLER://" + nodes.controller(5));
      Await.until("the spare's backoff", NodeJoinTest::isAReportBackingOff);

      setLevel(admin, 5, FeatureUpdate.UpgradeType.UPGRADE);
      admin
          .removeRaftVoter(nodes.identity(3).nodeId(), nodes.identity(3).directoryId())
          .all()
          .get();

      nodes.awaitVoters(admin, 1, 2, 4);
    }
  }

  /** The thread ends once it has reported the address, or has found nothing to report. */
  private static boolean isAReportBackingOff() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().equals("spare-address"))
        .anyMatch(thread ->
            thread.getValue().length > 0
                && thread.getValue()[0].getMethodName().startsWith("sleep"));
  }

  private static void setLevel(Admin admin, int level, FeatureUpdate.UpgradeType type)
      throws Exception {
    var update = new FeatureUpdate((short) level, type);
    admin
        .updateFeatures(Map.of("tidemark.version", update), new UpdateFeaturesOptions())
        .all()
        .get();
  }

  private static AlterConfigOp set(String key, String value) {
    return new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
  }

  @Test
  void aSecuredClusterFormsAndAdmitsOnlyNodesWithItsCredentials() throws Exception {
    LocalSecurity security = new LocalSecurity(directory.resolve("keys"), List.of());
    String jaas = "listener.name.controller.plain.sasl.jaas.config";
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\" user_admin=\"right\" user_guest=\"right\";";
    nodes.shared.putAll(security.nodeConfigs());
    nodes.shared.putAll(security.saslConfigs("B"));
    nodes.shared.putAll(
        Map.of(
            "listener.security.protocol.map",
            "B:SASL_SSL,CONTROLLER:SASL_SSL",
            "sasl.mechanism.controller.protocol",
            "PLAIN",
            "listener.name.controller.sasl.enabled.mechanisms",
            "PLAIN",
            "listener.name.controller.ssl.client.auth",
            "required",
            jaas,
            login.formatted("admin", "right")));
    nodes.users = security.withUsers(FormatOptions.DEFAULTS).scram();
    assertThat(formThree()).containsExactly(1, 2, 3);

    String join = "tidemark.join=" + nodes.client(1);
    assertThatThrownBy(() -> nodes.start(4, join, jaas + "=" + login.formatted("admin", "wrong")))
        .hasMessageContaining("authentication failed");
    assertThatThrownBy(() -> nodes.start(4, join, jaas + "=" + login.formatted("guest", "right")))
        .hasMessageContaining("not authorized");
    assertThat(nodes.disk(4).resolve(LogDirIdentity.FILE)).doesNotExist();

    Map<String, Object> client = new HashMap<>(security.clientConfigs(LocalSecurity.ADMIN));
    client.putAll(client(1));
    try (Admin admin = Admin.create(client)) {
      assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters()).hasSize(3);
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 3))).all().get();
      nodes.loseDisk(3);
      assertThat(nodes.start(4, join, "tidemark.replace=" + nodes.client(3))).isEqualTo(3);
      nodes.awaitVoters(admin, 1, 2, 4);
      Await.until(
          "a full ISR",
          () ->
              admin
                      .describeTopics(List.of("t"))
                      .allTopicNames()
                      .get()
                      .get("t")
                      .partitions()
                      .get(0)
                      .isr()
                      .size()
                  == 3);
    }
  }

  @Test
  void emptiedFoundersWaitForTheOneThatIsDown() throws Exception {
    formThree();
    nodes.kill(3);
    nodes.loseDisk(1);
    nodes.loseDisk(2);
    List<Future<Integer>> emptied = List.of(nodes.launch(1, form(3)), nodes.launch(2, form(3)));
    awaitFounders(FounderStatus.State.READY);
    HostPort first = HostPort.parse(nodes.controller(1));
    var heartbeat =
        (BrokerHeartbeatResponseData)
            Caller.PLAINTEXT.call(first.host(), first.port(), new BrokerHeartbeatRequestData(), 1);
    assertThat(Errors.forCode(heartbeat.errorCode())).isEqualTo(Errors.NOT_CONTROLLER);
    Future<Integer> survivor = nodes.launch(3, form(3));
    awaitFounders(FounderStatus.State.REJOINING);
    assertThat(emptied).noneMatch(Future::isDone);
    assertThat(survivor).isNotDone();
    assertThat(nodes.disk(1).resolve(LogDirIdentity.FILE)).doesNotExist();
  }

  private void awaitFounders(FounderStatus.State state) throws Exception {
    BrokerConfig config = BrokerConfig.parse(nodes.configs(4, form(2)));
    try (PeerCalls calls = new PeerCalls(config)) {
      for (QuorumAddress founder : config.cluster().join().founders()) {
        Await.until(
            founder + " to be " + state,
            () ->
                calls.identify(founder) instanceof FounderStatus status && status.state() == state);
      }
    }
  }

  @Test
  void anInterruptedFormatContinuesAndANodeOfAnotherClusterIsRejected() throws Exception {
    Files.createDirectories(nodes.disk(1));
    Files.createFile(nodes.disk(1).resolve(LogDirIdentity.JOINING_FILE));
    new LogDirIdentity("interrupted", 7, Uuid.randomUuid(), LogDirIdentity.FORMAT, false)
        .write(new FileDirectory(nodes.disk(1)));
    assertThat(nodes.start(1, form(1))).isEqualTo(7);
    assertThat(nodes.disk(1).resolve(LogDirIdentity.JOINING_FILE)).doesNotExist();

    BrokerProcess.format(nodes.configs(2), FormatOptions.DEFAULTS);
    assertThatThrownBy(() -> nodes.start(2, "tidemark.join=" + nodes.client(1)))
        .hasMessageContaining("is in cluster interrupted");
    nodes.kill(1);
    assertThatThrownBy(() -> nodes.start(2, form(3))).hasMessageContaining("formatted by hand");
  }
}

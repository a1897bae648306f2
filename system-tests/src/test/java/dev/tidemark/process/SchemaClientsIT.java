package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.client.RegistryClient;
import dev.tidemark.server.tls.CheckedEngineFactory;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The registry of three secured processes, with unmodified clients and through kills. */
@Tag("slow")
@Tag("schemas")
class SchemaClientsIT {
  private static final List<String> CLIENTS = List.of("python", "kafkajs", "confluent");
  private static final Map<String, List<String>> WRITERS =
      Map.of(
          "shop-avro", CLIENTS,
          "shop-json", CLIENTS,
          "shop-headers", List.of("python"),
          "shop-protobuf", List.of("python"),
          "shop-unindexed", List.of("kafkajs"));

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private TestSecurity security;
  private NodeCluster cluster;

  @BeforeEach
  void start() throws Exception {
    security = TestSecurity.create();
    cluster =
        NodeCluster.startSecured(
            3,
            security,
            "tidemark.http.listener=127.0.0.1:0\ntidemark.schemas.listener=127.0.0.1:0\ngroup.initial.rebalance.delay.ms=0\noffsets.topic.num.partitions=1\n");
    cluster
        .command("acl add --principal User:app --operation read,write --topic shop --prefixed")
        .requireSuccess();
    cluster
        .command("acl add --principal User:app --operation read --group shop --prefixed")
        .requireSuccess();
    cluster.awaitMetadata();
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    cluster.close();
  }

  private static String url(NodeUnderTest node) throws IOException {
    return "https://localhost:" + node.schemasPort();
  }

  private NodeUnderTest leader() throws Exception {
    return cluster.node(cluster.describe("_schemas").partitions().get(0).leader().id());
  }

  @Test
  void threeClientsWriteEvolveAndReadThroughAKillAndTheConsoleShowsTheirRecords() throws Exception {
    OtherClientsIT.requireClients();
    Browser.require();
    for (String topic : WRITERS.keySet()) {
      cluster.createTopic(topic, List.of(1, 2, 3), Map.of());
    }
    runClients(cluster.nodes(), "1");
    NodeUnderTest leader = leader();
    List<NodeUnderTest> nodes = new ArrayList<>(cluster.nodes());
    nodes.sort(Comparator.comparing(node -> node != leader)); // most clients try the dead one first

    leader.kill();
    runClients(nodes, "2");
    Map<String, String> read = runClients(nodes, "read");

    List<String> shown = new ArrayList<>();
    WRITERS.forEach((topic, writers) -> {
      for (String id :
          writers.stream().flatMap(one -> Stream.of(one + "-1", one + "-2")).toList()) {
        writers.forEach(
            reader -> assertThat(read.get(reader).lines()).as(reader).contains(topic + " " + id));
        shown.add(topic + ":" + id);
      }
    });
    shown.addAll(
        0,
        List.of(
            "https://" + nodes.get(1).httpAddress().orElseThrow() + "/dashboard/",
            "app",
            TestSecurity.password("app")));
    Browser.run("decoded.cjs", shown.toArray(String[]::new));
    assertThat(
            cluster
                .command(
                    "consume shop-protobuf --from-beginning -e --decode --registry "
                        + url(nodes.get(1)))
                .requireSuccess()
                .out())
        .contains("{\"id\":\"python-2\",\"note\":\"new\"}");
  }

  private Map<String, String> runClients(List<NodeUnderTest> nodes, String action)
      throws Exception {
    List<String> urls = new ArrayList<>();
    for (NodeUnderTest node : nodes) {
      urls.add(url(node));
    }
    Map<String, Future<String>> running = new HashMap<>();
    for (String client : CLIENTS) {
      boolean isPython = client.equals("python");
      String[] args =
          Stream.concat(
                  Stream.of(
                      String.join(",", urls),
                      security.directory().resolve("ca.pem").toString(),
                      "app",
                      TestSecurity.password("app"),
                      action),
                  isPython ? Stream.empty() : Stream.of(client))
              .toArray(String[]::new);
      running.put(
          client,
          threads.submit(() ->
              OtherClientsIT.run(
                  cluster.bootstrap(),
                  isPython ? "schemas_with_python.py" : "schemas_with_node.cjs",
                  "",
                  args)));
    }
    Map<String, String> outputs = new HashMap<>();
    for (var client : running.entrySet()) {
      outputs.put(client.getKey(), client.getValue().get());
    }
    return outputs;
  }

  private RegistryClient registry(NodeUnderTest node, String user) throws IOException {
    try (var trust = new CheckedEngineFactory()) {
      trust.configure(new ConfigDef().withClientSslSupport().parse(cluster.connection(user)));
      return new RegistryClient(
          List.of(url(node)), user + ":" + TestSecurity.password(user), trust.sslContext());
    }
  }

  private static int register(RegistryClient registry, String subject, String text) {
    return registry
        .send("POST", "/subjects/" + subject + "/versions", JsonText.object().put("schema", text))
        .get("id")
        .asInt();
  }

  @Test
  void underKillsAndFreezesNoIdNamesTwoSchemasAndNoAcknowledgedOneIsMissing() throws Exception {
    Map<Integer, RegistryClient> registries = new ConcurrentHashMap<>();
    for (NodeUnderTest node : cluster.nodes()) {
      registries.put(node.id(), registry(node, "app"));
    }
    Map<Integer, String> acknowledged = new ConcurrentHashMap<>();
    AtomicBoolean isOver = new AtomicBoolean();
    List<Future<?>> writers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      int writer = i;
      writers.add(threads.submit(() -> registerAndCheck(writer, registries, acknowledged, isOver)));
    }
    for (int round = 0; round < 4; round++) {
      awaitMore(acknowledged, writers);
      cluster.awaitInSync("_schemas");
      NodeUnderTest leader = leader();
      if (round % 2 == 0) {
        leader.kill();
        awaitMore(acknowledged, writers);
        cluster.startNodes(List.of(leader));
        registries.put(leader.id(), registry(leader, "app"));
      } else {
        leader.freeze();
        awaitMore(acknowledged, writers);
        leader.thaw();
      }
    }
    awaitMore(acknowledged, writers);
    isOver.set(true);
    for (Future<?> writer : writers) {
      writer.get();
    }

    for (RegistryClient registry : registries.values()) {
      acknowledged.forEach((id, text) -> assertThat(registry.byId(id).text()).isEqualTo(text));
    }
  }

  private static void awaitMore(Map<Integer, String> acknowledged, List<Future<?>> writers)
      throws Exception {
    int before = acknowledged.size();
    Await.until(
        "more registrations",
        () -> acknowledged.size() >= before + 5 || writers.stream().anyMatch(Future::isDone));
  }

  /** Each writer has its own node, and reads at once from the next one. */
  private static void registerAndCheck(
      int writer,
      Map<Integer, RegistryClient> registries,
      Map<Integer, String> acknowledged,
      AtomicBoolean isOver) {
    for (int number = 0; !isOver.get(); number++) {
      String text = "{\"type\":\"string\",\"number\":\"%d.%d\"}".formatted(writer, number);
      try {
        int id = register(registries.get(writer + 1), "shop-" + number % 20 + "-value", text);
        assertThat(acknowledged.putIfAbsent(id, text))
            .as("the earlier schema of id " + id)
            .isNull();
        assertThat(registries.get((writer + 1) % 3 + 1).byId(id).text()).isEqualTo(text);
      } catch (RegistryException e) {
        assertThat(e.error()).as(e.getMessage()).isEqualTo(RegistryError.UNAVAILABLE);
      }
    }
  }

  @Test
  void loginsAndAclsApplyAndOnlyTheRegistryWritesItsTopic() throws Exception {
    int secret = register(registry(cluster.node(1), "admin"), "salaries-value", "\"long\"");
    RegistryClient app = registry(cluster.node(2), "app");

    assertThat(app.get("/subjects")).isEmpty();
    assertThatThrownBy(() -> app.byId(secret)).hasMessageContaining("needs Describe");
    assertThatThrownBy(() -> register(app, "salaries-value", "\"int\""))
        .hasMessageContaining("acl add --principal");
    assertThatThrownBy(() ->
            app.send("PUT", "/config/shop-value", JsonText.object().put("compatibility", "NONE")))
        .hasMessageContaining("ALTER_CONFIGS");
    assertThat(
            cluster
                .command("schema list --registry " + url(cluster.node(3)))
                .requireSuccess()
                .out())
        .contains("salaries-value");
    assertThat(cluster.command("topic alter _schemas --partitions 2").err())
        .contains("one partition");
    assertThat(cluster.command("topic delete _schemas").err()).contains("--internal");
    try (var producer =
        new KafkaProducer<>(
            new HashMap<String, Object>(cluster.connection("admin")),
            new StringSerializer(),
            new StringSerializer())) {
      assertThatThrownBy(() -> producer.send(new ProducerRecord<>("_schemas", "k", "v")).get())
          .hasMessageContaining("built-in schema registry");
    }
  }
}

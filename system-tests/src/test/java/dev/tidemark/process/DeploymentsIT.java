package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Deployments in the shapes that other Kafka images document, through a recreation of all nodes.
 */
@Tag("slow")
@Tag("cluster")
class DeploymentsIT {
  private static final String CLUSTER_ID = "--cluster-id=4L6g3nShT-eMCtK--X86sw";
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  /** A listener for the other containers, and one that is published to the tests. */
  private static final String BROKER =
      """
      KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://{service}:{:29092},PLAINTEXT_HOST://localhost:{:9092}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      """;

  private static final String BROKER_LISTENERS =
      "KAFKA_LISTENERS=PLAINTEXT://:{:29092},PLAINTEXT_HOST://:{:9092}";

  private Containers containers;

  @BeforeEach
  void create() throws Exception {
    containers = new Containers();
  }

  @AfterEach
  void remove() throws Exception {
    containers.close();
  }

  @Test
  void bitnamisClusterReturns() throws Exception {
    for (int id = 0; id < 3; id++) {
      containers.set(
          "kafka-" + id,
          """
          KAFKA_CFG_NODE_ID=%d
          KAFKA_CFG_PROCESS_ROLES=controller,broker
          KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka-0:{kafka-0:9093},1@kafka-1:{kafka-1:9093},2@kafka-2:{kafka-2:9093}
          KAFKA_KRAFT_CLUSTER_ID=abcdefghijklmnopqrstuv
          KAFKA_CFG_LISTENERS=PLAINTEXT://:{:29092},CONTROLLER://:{:9093},EXTERNAL://:{:9092}
          KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:{:29092},EXTERNAL://localhost:{:9092}
          KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT
          KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
          KAFKA_CFG_INTER_BROKER_LISTENER_NAME=PLAINTEXT
          """
              .formatted(id));
    }
    containers.formatAll();
    containers.up();
    assertThat(storedVoters("kafka-0")).containsOnly("kafka-0", "kafka-1", "kafka-2");
    assertThat(containers.awaitLine("kafka-1", "Listener CONTROLLER is bound to"))
        .contains("advertised as kafka-1:", "controller.quorum.voters");

    assertRecordSurvivesRecreation("kafka-0");
  }

  @Test
  void apachesIsolatedControllersReturn() throws Exception {
    String shared =
        """
        KAFKA_CONTROLLER_QUORUM_VOTERS=1@controller-1:{controller-1:9093},2@controller-2:{controller-2:9093},3@controller-3:{controller-3:9093}
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_INTER_BROKER_LISTENER_NAME=PLAINTEXT
        """;
    for (int id = 1; id <= 3; id++) {
      containers.set(
          "controller-" + id,
          shared
              + "KAFKA_PROCESS_ROLES=controller\nKAFKA_LISTENERS=CONTROLLER://:{:9093}\nKAFKA_NODE_ID="
              + id);
    }
    containers.set(
        "kafka-1",
        shared + BROKER + "KAFKA_PROCESS_ROLES=broker\nKAFKA_NODE_ID=4\n" + BROKER_LISTENERS);
    containers.formatAll(CLUSTER_ID);
    containers.up();
    assertThat(storedVoters("kafka-1"))
        .containsOnly("controller-1", "controller-2", "controller-3");

    assertRecordSurvivesRecreation("kafka-1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        """
        KAFKA_NODE_ID=1
        KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{:29093}
        KAFKA_LISTENERS=CONTROLLER://:{:29093},PLAINTEXT_HOST://:{:9092},PLAINTEXT://:{:29092}
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        """,
        """
        KAFKA_BROKER_ID=1
        KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181
        KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1
        """
      })
  void apachesAndConfluentsSingleNodesReturn(String variables) throws Exception {
    containers.set("broker", BROKER + variables);
    containers.formatAll(CLUSTER_ID);
    containers.up();

    assertRecordSurvivesRecreation("broker");
  }

  @Test
  void confluentsZooKeeperClusterIsRejectedAndFormsAsTheMessageSays() throws Exception {
    for (int id = 1; id <= 3; id++) {
      containers.set(
          "kafka-" + id,
          BROKER
              + "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181\nKAFKA_DEFAULT_REPLICATION_FACTOR=3\nKAFKA_BROKER_ID="
              + id);
    }
    Ran rejected = containers.format("kafka-2");
    assertThat(rejected.exitCode()).isOne();
    assertThat(containers.disk("kafka-2").resolve("meta.properties")).doesNotExist();

    Matcher remedy =
        find(
            "add (\\S+):9093 to listeners, set (\\S+)=(\\w+),.* (--form) ([\\w:,]+)",
            rejected.err());
    for (int id = 1; id <= 3; id++) {
      containers.set("kafka-" + id, BROKER_LISTENERS + "," + remedy.group(1) + ":{:9093}");
    }
    String[] options = {
      "--override",
      remedy.group(2) + "=" + remedy.group(3),
      remedy.group(4),
      remedy.group(5).replaceAll("HOST(\\d):9093", "kafka-$1:{kafka-$1:9093}")
    };
    assertThat(rejected.err()).contains("run 'tidemark allow-new-cluster' on HOST1");
    containers.allowNewCluster(
        "kafka-1", options[0], options[1], "--override", "tidemark.form=" + options[3]);
    containers.up(options);
    assertThat(storedVoters("kafka-1")).containsOnly("kafka-1", "kafka-2", "kafka-3");

    assertRecordSurvivesRecreation("kafka-1", options);
  }

  @Test
  void aClusterThatHasStoredTheNamesOfRemovedContainersReturns() throws Exception {
    String controllers = "one:{one:9093},two:{two:9093},three:{three:9093}";
    String shared = "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\n";
    List<String> voters = List.of("one", "two", "three");
    for (String voter : voters) {
      containers.set(
          voter,
          shared
              + "KAFKA_PROCESS_ROLES=controller\nKAFKA_LISTENERS=CONTROLLER://:{:9093}\nKAFKA_TIDEMARK_FORM="
              + controllers);
      // What release 0.3.0 advertised by itself.
      containers.set(voter, "KAFKA_ADVERTISED_LISTENERS=CONTROLLER://{hostname}:{:9093}");
    }
    containers.set(
        "broker",
        shared + BROKER + "KAFKA_PROCESS_ROLES=broker\nKAFKA_TIDEMARK_JOIN=" + controllers);
    containers.allowNewCluster("one");
    containers.up();
    assertThat(storedVoters("broker")).doesNotContainAnyElementsOf(voters);
    voters.forEach(voter -> containers.set(voter, "KAFKA_ADVERTISED_LISTENERS="));

    assertRecordSurvivesRecreation("broker");

    Await.until("the listed names", () -> storedVoters("broker").containsAll(voters));
  }

  /**
   * The one listed name may stand for any node, so all advertise their containers' names. With
   * five, its vote and their own are no majority.
   */
  @Test
  void votersThatNoConfigNamesReturnUnderNewNames() throws Exception {
    String shared =
        """
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=one:{one:9093}
        """;
    String controller = "KAFKA_PROCESS_ROLES=controller\nKAFKA_LISTENERS=CONTROLLER://:{:9093}\n";
    String joins = "KAFKA_TIDEMARK_JOIN=one:{one:9093}\n";
    containers.set("one", shared + controller + "KAFKA_NODE_ID=1");
    containers.format("one", CLUSTER_ID, "--standalone").requireSuccess();
    for (String voter : List.of("two", "three", "four", "five")) {
      containers.set(voter, shared + controller + joins);
    }
    containers.set("broker", shared + BROKER + joins + "KAFKA_PROCESS_ROLES=broker");
    containers.up();
    List<String> guessed = storedVoters("broker", 5);
    assertThat(guessed).doesNotContain("one", "two", "three", "four", "five");
    assertThat(containers.log("two")).contains("No config names this node");

    // The hosts of this list are tried with each voter's port, which in a shared network finds all.
    for (String service : List.of("two", "three", "four", "five", "broker")) {
      containers.set(service, "KAFKA_TIDEMARK_JOIN=");
    }
    assertRecordSurvivesRecreation("broker");

    Await.until("the new names", () -> Collections.disjoint(storedVoters("broker", 5), guessed));
  }

  @Test
  void machinesWhoseOwnNameIsALoopbackAddressFormAsTheWarningSays() throws Exception {
    containers.useDebiansHostsFile();
    List<String> hosts = List.of("host1", "host2");
    for (String host : hosts) {
      containers.set(
          host,
          """
          KAFKA_LISTENERS=PLAINTEXT://{service}:{:9092},CONTROLLER://{service}:{:9093}
          KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
          KAFKA_TIDEMARK_FORM=host1:{host1:9093},host2:{host2:9093}
          """);
    }
    containers.create();
    for (String host : hosts) {
      Matcher remedy =
          find(
              " listeners=(\\S+) and advertised.listeners=(\\S+)",
              containers.awaitLine(host, host + " resolves to the loopback address 127.0.1.1"));
      containers.set(host, "KAFKA_LISTENERS=" + remedy.group(1));
      containers.set(host, "KAFKA_ADVERTISED_LISTENERS=" + remedy.group(2));
    }
    containers.down();
    containers.allowNewCluster("host1");

    containers.up();

    assertThat(containers.log("host2")).contains("Joining cluster").doesNotContain("loopback");
  }

  private static Matcher find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher;
  }

  private Map<String, Object> client(String service) {
    return Map.of("bootstrap.servers", "localhost:" + containers.port(service, 9092));
  }

  private List<String> storedVoters(String broker) throws Exception {
    return storedVoters(broker, 3);
  }

  /** Waits until the metadata log has this many voters, and returns their hosts. */
  private List<String> storedVoters(String broker, int count) throws Exception {
    List<String> hosts = new ArrayList<>();
    try (Admin admin = Admin.create(client(broker))) {
      Await.until(
          count + " stored voters",
          () -> {
            QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
            hosts.clear();
            quorum.voters().stream()
                .filter(voter -> !voter.replicaDirectoryId().equals(Uuid.ZERO_UUID))
                .map(voter -> quorum.nodes().get(voter.replicaId()).endpoints().get(0).host())
                .forEach(hosts::add);
            return hosts.size() == count;
          });
    }
    return hosts;
  }

  private void write(String broker, String value) throws Exception {
    try (var producer =
        new KafkaProducer<>(client(broker), new StringSerializer(), new StringSerializer())) {
      var _ = producer.send(new ProducerRecord<>(ORDERS.topic(), value)).get();
    }
  }

  private void assertRecordSurvivesRecreation(String broker, String... options) throws Exception {
    write(broker, "before");
    containers.down();
    containers.up(options);
    write(broker, "after");

    List<String> values = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(client(broker), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(ORDERS));
      consumer.seekToBeginning(List.of(ORDERS));
      Await.until(
          "the last record",
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.contains("after");
          });
    }
    assertThat(values).containsExactly("before", "after");
  }
}

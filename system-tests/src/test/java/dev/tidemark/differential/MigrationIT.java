package dev.tidemark.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.node.FormatOptions;
import dev.tidemark.server.tls.SelfSigned;
import dev.tidemark.testing.Await;
import dev.tidemark.transactions.CountingStreams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/migrate.md: an exactly-once Streams application moves from a secured Apache Kafka to
 * Tidemark and back, while each broker is killed once.
 */
@Tag("slow")
class MigrationIT {
  private static final int KEYS = 7;
  private static final int ROUND = 70;
  private static final String AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required";

  @TempDir Path work;
  private final List<String> written = new ArrayList<>();
  private KafkaUnderTest kafka;
  private BrokerProcess tidemark;
  private Map<String, String> tidemarkConfigs;
  private String tidemarkServers;

  @Test
  void aStreamsApplicationMovesAndComesBackWithEveryRecordOnce() throws Exception {
    try (KafkaUnderTest source = startKafka()) {
      kafka = source;
      grantAndCreate();
      startTidemark();
      try {
        move();
      } finally {
        tidemark.kill();
      }
    }
  }

  private void move() throws Exception {
    try (CountingStreams application = streams(kafkaClient("app"), "before")) {
      process(kafkaClient("app"), application);
      documented("create");
      documented("describe");
      tidemark.kill();
      process(kafkaClient("app"), application);
      tidemark = BrokerProcess.start(tidemarkConfigs, FormatOptions.DEFAULTS);
    }
    kafka.kill();
    kafka.start().awaitListening(60_000);
    documented("describe");
    assertThat(documented("sync-acls")).contains("User:app");
    Await.until("an empty group", () -> run("promote kafka --dry-run", "").exitCode() == 0);
    documented("sync-offsets");
    assertThat(documented("promote kafka --source")).contains("Nothing was lost");
    assertThatThrownBy(() -> write(kafkaClient("app"), List.of("0=late")))
        .hasCauseInstanceOf(TopicAuthorizationException.class);
    assertThat(segment(work.resolve("data"))).startsWith(segment(kafka.data()));

    Map<String, Object> here = Map.of("bootstrap.servers", tidemarkServers);
    try (CountingStreams application = streams(here, "moved")) {
      process(here, application);
    }

    Await.until("an empty group", () -> run("copy-back", " --dry-run").exitCode() == 0);
    assertThat(documented("copy-back")).doesNotContain("Copied 0 records");
    assertThat(documented("copy-back")).contains("Copied 0 records");
    try (CountingStreams application = streams(kafkaClient("app"), "back")) {
      process(kafkaClient("app"), application);
    }
  }

  private static byte[] segment(Path logDir) throws IOException {
    return Files.readAllBytes(logDir.resolve("counts-0/00000000000000000000.log"));
  }

  /** Each start has a new state directory, so that the counts are restored from the changelog. */
  private CountingStreams streams(Map<String, Object> client, String state) {
    Map<String, Object> configs = new HashMap<>(client);
    configs.put("session.timeout.ms", 2_000);
    configs.put("heartbeat.interval.ms", 500);
    return new CountingStreams(configs, "input", "counts", work.resolve(state));
  }

  /** Input record n is KEY=COUNT, so the output must equal the input. */
  private void process(Map<String, Object> client, CountingStreams application) throws Exception {
    List<String> round =
        IntStream.range(written.size(), written.size() + ROUND)
            .mapToObj(n -> n % KEYS + "=" + (n / KEYS + 1))
            .toList();
    write(client, round);
    written.addAll(round);
    Map<String, Object> configs = new HashMap<>(client);
    configs.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
    List<String> read = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition("counts", 0), new TopicPartition("counts", 1)));
      Await.until(
          "the results",
          () -> {
            application.requireRunning();
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return read.containsAll(round);
          });
    }
    assertThat(read).containsExactlyInAnyOrderElementsOf(written);
  }

  private static void write(Map<String, Object> client, List<String> values) throws Exception {
    try (var producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      for (var sent :
          values.stream()
              .map(
                  value ->
                      producer.send(new ProducerRecord<>("input", value.substring(0, 1), value)))
              .toList()) {
        sent.get();
      }
    }
  }

  /** Runs the page's first link command that starts with these words. */
  private String documented(String start) throws IOException {
    return run(start, "").requireSuccess().out();
  }

  private CommandUnderTest run(String start, String options) throws IOException {
    String prefix = "bin/tidemark link " + start;
    String line =
        Files.readAllLines(Path.of("../docs/migrate.md")).stream()
            .filter(one -> one.startsWith(prefix))
            .findFirst()
            .orElseThrow();
    String command =
        line.substring("bin/tidemark ".length())
            .replace("'", "")
            .replace("1h", "90s")
            .replace("kafka-admin.properties", work.resolve("kafka-admin.properties").toString());
    return CommandUnderTest.against(tidemarkServers, "", command + options);
  }

  private KafkaUnderTest startKafka() throws Exception {
    SelfSigned certificate = SelfSigned.create("CN=kafka", "-ext", SelfSigned.LOCAL_NAMES);
    Files.writeString(work.resolve("ca.pem"), certificate.certificatePem());
    int port = Peer.freePort();
    int controllerPort = Peer.freePort();
    Map<String, String> configs = new HashMap<>();
    configs.put("node.id", "1");
    configs.put(
        "listeners",
        "SASL_SSL://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d".formatted(port, controllerPort));
    configs.put("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT");
    configs.put("inter.broker.listener.name", "SASL_SSL");
    configs.put("sasl.enabled.mechanisms", "PLAIN");
    configs.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    configs.put(
        "listener.name.sasl_ssl.plain.sasl.jaas.config",
        PLAIN
            + " username=\"admin\" password=\"admin-secret\" user_admin=\"admin-secret\" user_app=\"app-secret\" user_link=\"link-secret\";");
    configs.put("ssl.keystore.type", "PEM");
    configs.put(
        "ssl.keystore.location",
        Files.writeString(work.resolve("key.pem"), certificate.keyStorePem()).toString());
    configs.put("ssl.truststore.type", "PEM");
    configs.put("ssl.truststore.location", work.resolve("ca.pem").toString());
    configs.put("authorizer.class.name", AUTHORIZER);
    configs.put("super.users", "User:admin;User:ANONYMOUS");
    configs.putAll(smallCoordinators());
    KafkaUnderTest started =
        KafkaUnderTest.format(work.resolve("kafka"), configs, port, controllerPort);
    started.start().awaitListening(60_000);
    return started;
  }

  private static Map<String, String> smallCoordinators() {
    return Map.of(
        "offsets.topic.num.partitions", "1",
        "offsets.topic.replication.factor", "1",
        "transaction.state.log.num.partitions", "1",
        "transaction.state.log.replication.factor", "1",
        "transaction.state.log.min.isr", "1",
        "group.initial.rebalance.delay.ms", "0",
        "group.min.session.timeout.ms", "1000");
  }

  private Map<String, Object> kafkaClient(String user) {
    return Map.of(
        "bootstrap.servers",
        kafka.bootstrap(),
        "security.protocol",
        "SASL_SSL",
        "ssl.truststore.type",
        "PEM",
        "ssl.truststore.location",
        work.resolve("ca.pem").toString(),
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        "%s username=\"%s\" password=\"%s-secret\";".formatted(PLAIN, user, user));
  }

  private void grantAndCreate() throws Exception {
    try (Admin admin = Admin.create(kafkaClient("admin"))) {
      admin
          .createAcls(
              List.of(
                  allow("link", AclOperation.READ, ResourceType.TOPIC),
                  allow("link", AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC),
                  allow("link", AclOperation.DESCRIBE, ResourceType.GROUP),
                  allow("app", AclOperation.ALL, ResourceType.TOPIC),
                  allow("app", AclOperation.ALL, ResourceType.GROUP),
                  allow("app", AclOperation.ALL, ResourceType.TRANSACTIONAL_ID)))
          .all()
          .get();
      admin
          .createTopics(
              List.of(new NewTopic("input", 2, (short) 1), new NewTopic("counts", 2, (short) 1)))
          .all()
          .get();
    }
    store(kafkaClient("admin"), work.resolve("kafka-admin.properties"));
    store(kafkaClient("link"), work.resolve("kafka.properties"));
  }

  private static AclBinding allow(String user, AclOperation operation, ResourceType type) {
    return new AclBinding(
        new ResourcePattern(type, "*", PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }

  private static void store(Map<String, Object> configs, Path file) throws IOException {
    Files.write(
        file, configs.entrySet().stream().map(one -> one.getKey() + "=" + one.getValue()).toList());
  }

  private void startTidemark() throws Exception {
    tidemarkServers = "127.0.0.1:" + Peer.freePort();
    tidemarkConfigs = new HashMap<>(smallCoordinators());
    tidemarkConfigs.put("listeners", "PLAINTEXT://" + tidemarkServers);
    tidemarkConfigs.put("log.dirs", work.resolve("data").toString());
    tidemarkConfigs.put("tidemark.link.config.dir", work.toString());
    tidemarkConfigs.put("authorizer.class.name", AUTHORIZER);
    tidemarkConfigs.put("super.users", "User:ANONYMOUS");
    tidemark = BrokerProcess.start(tidemarkConfigs, FormatOptions.DEFAULTS);
  }
}

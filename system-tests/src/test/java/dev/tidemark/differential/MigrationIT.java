package dev.tidemark.differential;

import static dev.tidemark.differential.MigratingClients.GROUP;
import static dev.tidemark.differential.MigratingClients.INPUT;
import static dev.tidemark.differential.MigratingClients.OUTPUT;
import static java.util.stream.Collectors.joining;
import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.Kcat;
import dev.tidemark.process.DocumentedCommands;
import dev.tidemark.process.Installation;
import dev.tidemark.process.Needed;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.process.ToolRun;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/migrate.md, with its commands and the rights that it lists: {@link MigratingClients}
 * move from a secured Apache Kafka to three Tidemark processes and back. A broker on each side is
 * killed under load.
 */
@Tag("slow")
class MigrationIT {
  private static final String OPERATOR = "operator";
  private static final Map<String, String> SMALL_COORDINATORS =
      Map.of(
          "offsets.topic.num.partitions", "1",
          "transaction.state.log.num.partitions", "1",
          "group.initial.rebalance.delay.ms", "0",
          "group.min.session.timeout.ms", "1000");
  private static final Map<String, String> SINGLE_REPLICAS =
      Map.of(
          "offsets.topic.replication.factor", "1",
          "transaction.state.log.replication.factor", "1",
          "transaction.state.log.min.isr", "1");

  @TempDir Path work;
  private Path files;
  private DocumentedCommands page;
  private SecuredKafka kafka;
  private NodeCluster tidemark;
  private MigratingClients clients;

  @Test
  void theClientsMoveAndComeBackWithEveryRecordOnce() throws Exception {
    Needed.of(Kcat.isInstalled(), "kcat (Debian: apt install kcat)");
    TestSecurity security = TestSecurity.create();
    files = Installation.get().newDirectory("links");
    page =
        new DocumentedCommands(
            "migrate.md", files, "--command-config", files.resolve("own.properties").toString());
    Map<String, String> kafkaConfigs = new HashMap<>(SMALL_COORDINATORS);
    kafkaConfigs.putAll(SINGLE_REPLICAS);
    String nodeConfigs =
        SMALL_COORDINATORS.entrySet().stream().map(one -> one + "\n").collect(joining())
            + "tidemark.link.config.dir="
            + files;
    try (var source = SecuredKafka.start(work.resolve("kafka"), security, kafkaConfigs);
        var target = NodeCluster.startSecured(security, nodeConfigs);
        var moving = new MigratingClients(security, work)) {
      kafka = source;
      tidemark = target;
      clients = moving;
      prepare(security);
      copyWhileBrokersAreKilled();
      moveTheGroupEarlyAndBack();
      promote();
      goBack();
      page.run("link delete");
    }
    page.requireAllUsed();
  }

  private void prepare(TestSecurity security) throws Exception {
    kafka.addUsers(TestSecurity.USER, OPERATOR, "link");
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      kafka.allow(TestSecurity.USER, type, "*", ALL);
    }
    kafka.allow(OPERATOR, ResourceType.CLUSTER, Resource.CLUSTER_NAME, ALTER);
    kafka.allow(OPERATOR, ResourceType.TOPIC, "*", DESCRIBE, DESCRIBE_CONFIGS);
    kafka.allow(OPERATOR, ResourceType.GROUP, "*", DESCRIBE);
    var topics = List.of(new NewTopic(INPUT, 2, (short) 1), new NewTopic(OUTPUT, 2, (short) 1));
    kafka.admin().createTopics(topics).all().get();

    page.writeProperties("own.properties", tidemark.connection(TestSecurity.ADMIN));
    page.writeProperties("kafka-admin.properties", security.clientConfigs(atKafka(), OPERATOR));
    Files.writeString(
        files.resolve("kafka.properties"),
        page.blocks("properties")
            .get(0)
            .replace("kafka-1:9093,kafka-2:9093", atKafka())
            .replace("/etc/tidemark/kafka-ca.pem", "" + security.directory().resolve("ca.pem"))
            .replace("...", TestSecurity.password("link")));
    for (List<String> words : page.arguments("kafka-acls.sh")) {
      ToolRun.of(
              "AclCommand",
              words.stream()
                  .map(word -> word.replace("kafka-1:9093", atKafka()))
                  .toArray(String[]::new))
          .requireSuccess();
    }
  }

  private String atKafka() {
    return kafka.broker().bootstrap();
  }

  private void copyWhileBrokersAreKilled() throws Exception {
    startAll(atKafka());
    assertThat(page.run("link check")).contains("Left behind (users)", "Left behind (acls)");
    page.run("link create");
    page.run("link describe");

    NodeUnderTest leader =
        tidemark.node(tidemark.describe(OUTPUT).partitions().get(0).leader().id());
    leader.kill();
    clients.awaitWrites();
    page.run("link describe");

    kafka.broker().kill();
    kafka.broker().start();
    leader.start();
    leader.awaitReady();
    clients.awaitWrites();
    clients.awaitCounts();
    page.run("link describe");
    assertThat(page.run("link sync-acls")).contains("User:app");
  }

  /** Leaves all clients stopped. */
  private void moveTheGroupEarlyAndBack() throws Exception {
    clients.stopProducer();
    clients.awaitCounts();
    clients.stopPrinter();
    page.run("link sync-offsets kafka --source");
    clients.startPrinter(tidemark.bootstrap());
    clients.startProducer(atKafka());
    clients.awaitWrites();
    clients.drain();

    assertThat(offsets(kafka.admin())).isNotEqualTo(offsets(tidemark.admin()));
    page.run("link unfence");
    assertThat(page.attempt("link sync-offsets kafka --to-source").err())
        .contains(GROUP, "The user lacks a right");
    kafka.allow(OPERATOR, ResourceType.TOPIC, "*", READ);
    kafka.allow(OPERATOR, ResourceType.GROUP, "*", READ);
    page.run("link sync-offsets kafka --to-source");
    assertThat(offsets(kafka.admin())).isEqualTo(offsets(tidemark.admin()));
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(Admin admin) throws Exception {
    return admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata().get();
  }

  /** The producer writes until the fence, and the first run of the command is killed there. */
  private void promote() throws Exception {
    clients.startProducer(atKafka());
    clients.awaitWrites();
    Await.until("empty groups", () -> page.attempt("link promote kafka --dry").exitCode() == 0);
    Process first =
        Installation.get().command(Map.of(), page.tidemark("link promote kafka --source")).start();
    try {
      Await.until("the fence", clients::isFenced);
    } finally {
      first.destroyForcibly().waitFor();
    }
    assertThat(page.run("link promote kafka --source")).contains("Nothing was lost");
    clients.stopProducer();

    startAll(tidemark.bootstrap());
    clients.drain();
    tidemark.awaitInSync(OUTPUT);
    for (NodeUnderTest node : tidemark.nodes()) {
      assertThat(segment(node.dataDir())).startsWith(segment(kafka.broker().data()));
    }
  }

  private static byte[] segment(Path logDir) throws IOException {
    return Files.readAllBytes(logDir.resolve(OUTPUT + "-0/00000000000000000000.log"));
  }

  private void goBack() throws Exception {
    // Unread records, so that the application's offsets lie amid those that are copied back.
    clients.startProducer(tidemark.bootstrap());
    clients.awaitWrites();
    clients.stopProducer();
    kafka.allow(OPERATOR, ResourceType.TOPIC, "*", WRITE);
    kafka.allow(OPERATOR, ResourceType.TRANSACTIONAL_ID, "tidemark-copy-back-kafka", WRITE);
    Await.until("empty groups", () -> page.attempt("link copy-back", "--dry-run").exitCode() == 0);

    assertThat(page.run("link copy-back")).doesNotContain("Copied 0 records");
    assertThat(page.run("link copy-back")).contains("Copied 0 records");

    startAll(atKafka());
    clients.drain();
  }

  private void startAll(String bootstrap) throws Exception {
    clients.startProducer(bootstrap);
    clients.startStreams(bootstrap);
    clients.startPrinter(bootstrap);
    clients.awaitWrites();
    clients.awaitCounts();
  }
}

package dev.tidemark.migration;

import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;

import dev.tidemark.process.DocumentedCommands;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.process.ToolRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;

/** A secured Kafka and a secured Tidemark, with the files and rights of the guide's first step. */
record MigrationSites(
    KafkaCluster kafka, NodeCluster tidemark, TestSecurity security, DocumentedCommands page)
    implements AutoCloseable {
  static final String OPERATOR = "operator";
  private static final Map<String, String> SMALL_COORDINATORS =
      Map.of(
          "offsets.topic.num.partitions", "1",
          "transaction.state.log.num.partitions", "1",
          "group.initial.rebalance.delay.ms", "0",
          "group.min.session.timeout.ms", "1000");

  /** Starts that Kafka, and a Tidemark cluster with this many nodes. */
  static MigrationSites start(KafkaCluster kafka, int nodes) throws Exception {
    TestSecurity security = TestSecurity.create();
    Path files = Installation.get().newDirectory("links");
    var page =
        new DocumentedCommands(
            "run/migrate.md",
            files,
            "--command-config",
            files.resolve("own.properties").toString());
    Map<String, String> kafkaConfigs = new KafkaSecurity(kafka).brokerConfigs(security);
    kafkaConfigs.putAll(SMALL_COORDINATORS);
    String nodeConfigs =
        SMALL_COORDINATORS.entrySet().stream().map(one -> one + "\n").collect(Collectors.joining())
            + "tidemark.link.config.dir="
            + files;
    AutoCloseable started = kafka;
    try {
      kafka.start(kafkaConfigs);
      var sites =
          new MigrationSites(
              kafka, NodeCluster.startSecured(nodes, security, nodeConfigs), security, page);
      started = sites;
      kafka.awaitReady();
      sites.writeFiles(files);
      sites.grantRights();
      return sites;
    } catch (Throwable e) {
      started.close();
      throw e;
    }
  }

  private void writeFiles(Path files) throws IOException {
    page.writeProperties("own.properties", tidemark.connection(TestSecurity.ADMIN));
    page.writeProperties(
        "kafka-admin.properties", security.clientConfigs(kafka.bootstrap(), OPERATOR));
    Files.writeString(
        files.resolve("kafka.properties"),
        page.blocks("properties")
            .get(0)
            .replace("kafka-1:9093,kafka-2:9093", kafka.bootstrap())
            .replace("/etc/tidemark/kafka-ca.pem", "" + security.directory().resolve("ca.pem"))
            .replace("...", TestSecurity.password("link")));
  }

  private void grantRights() throws Exception {
    var rights = new KafkaSecurity(kafka);
    rights.addUsers(TestSecurity.USER, OPERATOR, "link");
    for (var type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      rights.allow(TestSecurity.USER, type, "*", ALL);
    }
    // Producers need it before Kafka 2.8.
    rights.allow(TestSecurity.USER, ResourceType.CLUSTER, Resource.CLUSTER_NAME, IDEMPOTENT_WRITE);
    rights.allow(OPERATOR, ResourceType.CLUSTER, Resource.CLUSTER_NAME, ALTER);
    rights.allow(OPERATOR, ResourceType.TOPIC, "*", DESCRIBE, DESCRIBE_CONFIGS);
    rights.allow(OPERATOR, ResourceType.GROUP, "*", DESCRIBE);
    for (List<String> words : page.arguments("kafka-acls.sh")) {
      ToolRun.of(
              "AclCommand",
              words.stream()
                  .map(word -> word.replace("kafka-1:9093", kafka.bootstrap()))
                  .toArray(String[]::new))
          .requireSuccess();
    }
  }

  /** An application's configs at Kafka. */
  Map<String, String> atKafka() {
    return security.clientConfigs(kafka.bootstrap(), TestSecurity.USER);
  }

  /** The same configs with Tidemark's address. */
  Map<String, String> atTidemark() {
    return security.clientConfigs(tidemark.bootstrap(), TestSecurity.USER);
  }

  @Override
  public void close() {
    tidemark.close();
    kafka.close();
  }
}

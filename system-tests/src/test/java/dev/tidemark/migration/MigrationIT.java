package dev.tidemark.migration;

import static dev.tidemark.migration.MigratingClients.GROUP;
import static dev.tidemark.migration.MigratingClients.INPUT;
import static dev.tidemark.migration.MigratingClients.OUTPUT;
import static dev.tidemark.migration.MigrationSites.OPERATOR;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ClientLoop;
import dev.tidemark.fault.Kcat;
import dev.tidemark.process.DocumentedCommands;
import dev.tidemark.process.Installation;
import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Needed;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/run/migrate.md, with its commands and the rights that it lists: {@link
 * MigratingClients}, {@link OldTopics} and {@link IdleGroups} move from each {@link KafkaRelease}
 * to Tidemark and back.
 */
@Tag("slow")
@Tag("migration")
class MigrationIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path work;

  private final IdleGroups groups = new IdleGroups();
  private DocumentedCommands page;
  private KafkaCluster kafka;
  private KafkaSecurity rights;
  private NodeCluster tidemark;
  private MigratingClients clients;
  private OldTopics oldTopics;

  @Test
  @Tag("nightly")
  void clientsMoveFromKafka23AndBack() throws Exception {
    moveAndComeBack(KafkaRelease.V2_3, 1, 1, () -> {});
  }

  @Test
  void clientsMoveFromKafka28AndBack() throws Exception {
    moveAndComeBack(KafkaRelease.V2_8, 1, 1, () -> {});
  }

  @Test
  @Tag("nightly")
  void clientsMoveFromKafka39AndBackDespiteRollingRestarts() throws Exception {
    moveAndComeBack(KafkaRelease.V3_9, 3, 3, this::rollBothClusters);
  }

  @Test
  void clientsMoveFromKafka44AndBackDespiteKills() throws Exception {
    moveAndComeBack(KafkaRelease.V4_4, 1, 3, this::killABrokerOnEachSide);
  }

  private void moveAndComeBack(
      KafkaRelease release, int kafkaBrokers, int tidemarkNodes, ClientLoop.Step duringCopy)
      throws Exception {
    Needed.of(Kcat.isInstalled(), "kcat (Debian: apt install kcat)");
    kafka = new KafkaCluster(work.resolve("kafka"), release, kafkaBrokers);
    rights = new KafkaSecurity(kafka);
    oldTopics = new OldTopics(kafka);
    try (var sites = MigrationSites.start(kafka, tidemarkNodes);
        var moving = new MigratingClients(sites.security(), work, release)) {
      page = sites.page();
      tidemark = sites.tidemark();
      clients = moving;
      startCopy();
      duringCopy.run();
      finishCopy();
      moveTheGroupEarlyAndBack();
      promote();
      goBack();
      page.run("link delete");
    }
    page.requireAllUsed();
  }

  private String atKafka() {
    return kafka.bootstrap();
  }

  private void startCopy() throws Exception {
    kafka.createTopic(INPUT, 2, Map.of());
    kafka.createTopic(OUTPUT, 2, Map.of());
    oldTopics.create();
    startAll(atKafka());
    groups.advance(kafka.admin());
    String report = page.run("link check");
    assertThat(report).contains("Left behind (acls)");
    if (kafka.release().hasScramApi()) {
      assertThat(report).contains("Left behind (users)");
    }
    page.run("link create");
    page.run("link describe");
  }

  /** Kafka's restarts complete its upgrade from 2.8, so its API versions change under the link. */
  private void rollBothClusters() throws Exception {
    for (NodeUnderTest node : tidemark.nodes()) {
      JavaProgram broker = kafka.broker(node.id());
      broker.stop();
      node.stop();
      oldTopics.append();
      clients.awaitWrites();
      kafka.configure(node.id(), "inter.broker.protocol.version=3.9");
      broker.start();
      node.start();
      node.awaitReady();
      kafka.awaitReady();
      tidemark.awaitAllInSync();
    }
  }

  private void killABrokerOnEachSide() throws Exception {
    NodeUnderTest leader =
        tidemark.node(tidemark.describe(OUTPUT).partitions().get(0).leader().id());
    leader.kill();
    clients.awaitWrites();
    page.run("link describe");

    kafka.broker(1).close();
    kafka.broker(1).start();
    leader.start();
    leader.awaitReady();
  }

  private void finishCopy() throws Exception {
    clients.awaitWrites();
    clients.awaitCounts();
    page.run("link describe");
    Await.until("the offsets of the idle groups", () -> groups.areCurrentAt(tidemark.admin()));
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
    rights.allow(OPERATOR, ResourceType.TOPIC, "*", READ);
    rights.allow(OPERATOR, ResourceType.GROUP, "*", READ);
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
    awaitEmptyGroups(kafka.admin());
    page.run("link promote kafka --dry");
    oldTopics.append();
    groups.advance(kafka.admin());
    Process first =
        Installation.get().command(Map.of(), page.tidemark("link promote kafka --source")).start();
    try {
      Await.until("the fence", clients::isFenced);
    } finally {
      first.destroyForcibly().waitFor();
    }
    assertThat(page.run("link promote kafka --source")).contains("Nothing was lost");
    clients.stopProducer();
    assertThat(groups.areCurrentAt(tidemark.admin())).isTrue();
    oldTopics.requireEqualAt(tidemark.connection(TestSecurity.USER));

    startAll(tidemark.bootstrap());
    clients.drain();
    tidemark.awaitInSync(OUTPUT);
    for (NodeUnderTest node : tidemark.nodes()) {
      assertThat(OldTopics.firstSegment(node.dataDir(), OUTPUT))
          .startsWith(OldTopics.firstSegment(kafka.logDirectory(1), OUTPUT));
    }
  }

  private void goBack() throws Exception {
    groups.advance(tidemark.admin());
    // Unread records, so that the application's offsets lie amid those that are copied back.
    clients.startProducer(tidemark.bootstrap());
    clients.awaitWrites();
    clients.stopProducer();
    rights.allow(OPERATOR, ResourceType.TOPIC, "*", WRITE);
    rights.allow(OPERATOR, ResourceType.TRANSACTIONAL_ID, "tidemark-copy-back-kafka", WRITE);
    awaitEmptyGroups(tidemark.admin());
    page.attempt("link copy-back", "--dry-run").requireSuccess();
    if (kafka.release() == KafkaRelease.V2_8) {
      copyBackToAnOldFormat();
    }

    assertThat(page.run("link copy-back")).doesNotContain("Copied 0 records");
    assertThat(page.run("link copy-back")).contains("Copied 0 records");
    assertThat(groups.areCurrentAt(kafka.admin())).isTrue();

    startAll(atKafka());
    clients.drain();
  }

  /** The copy uses transactions, which need the format v2. */
  private void copyBackToAnOldFormat() throws Exception {
    tidemark.produce(OldTopics.LEGACY, "written at Tidemark");
    var rejected = page.attempt("link copy-back", OldTopics.LEGACY);
    assertThat(rejected.exitCode()).as(rejected.err()).isOne();
    oldTopics.setFormat(OldTopics.LEGACY, 2);
    assertThat(page.attempt("link copy-back", OldTopics.LEGACY).requireSuccess().out())
        .contains("Copied 1 record");
  }

  /** A Streams application stays in its group until its session ends. */
  private static void awaitEmptyGroups(Admin admin) throws Exception {
    for (String group : List.of(GROUP, OUTPUT)) {
      Await.until(
          "no members in " + group,
          () ->
              admin
                  .describeConsumerGroups(List.of(group))
                  .all()
                  .get()
                  .get(group)
                  .members()
                  .isEmpty());
    }
  }

  private void startAll(String bootstrap) throws Exception {
    clients.startProducer(bootstrap);
    clients.startStreams(bootstrap);
    clients.startPrinter(bootstrap);
    clients.awaitWrites();
    clients.awaitCounts();
  }
}

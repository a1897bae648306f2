package dev.tidemark.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.cli.cluster.DefaultReplicas;
import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.client.FenceTopic;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which topics follow the default replication factor, by the way in which they were created. */
@Tag("slow")
@Tag("cluster")
class DefaultReplicasTest {
  @TempDir Path directory;
  private LocalNodes nodes;
  private Admin admin;

  @BeforeEach
  void create() throws IOException {
    nodes = new LocalNodes(directory, 1);
    nodes.config(1).put(HealingConfig.MAX_DISK_PERCENT, "100");
    admin = Admin.create(Map.of("bootstrap.servers", nodes.address(1)));
  }

  @AfterEach
  void close() throws Exception {
    admin.close(Duration.ZERO);
    nodes.close();
  }

  private CommandUnderTest run(String line) throws IOException {
    return nodes.run(line).requireSuccess();
  }

  private Set<String> followers() throws Exception {
    var names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    return DefaultReplicas.followers(admin, names);
  }

  private void awaitReplicas(int count, String... topics) throws Exception {
    Await.until(
        count + " replicas of " + List.of(topics),
        () ->
            admin.describeTopics(List.of(topics)).allTopicNames().get().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(one -> one.replicas().size() == count && one.isr().size() == count));
  }

  private Path file(String topics) throws IOException {
    return Files.writeString(directory.resolve("cluster.yaml"), "topics:\n" + topics);
  }

  @Test
  void topicsThatTookTheDefaultGrowAndTheOthersStay() throws Exception {
    nodes.start(1);
    run("topic create orders -p 2");
    run("topic create explicit -r 1");
    run("topic create pinned");
    run("topic set-replication-factor 1 pinned");
    run("topic create declared");
    nodes.run("produce produced", "a").requireSuccess();
    run("consume produced --group g --from-beginning --max-messages 1");
    run("fence acquire db");
    run("apply " + file("  applied: {partitions: 1}\n  declared: {replication-factor: 1}\n"));
    run("apply --fit " + file("  fitted: {replication-factor: 3}\n"));
    run("backup --to " + directory.resolve("backup"));
    String restore = "restore --from " + directory.resolve("backup") + " --topic ";
    run(restore + "produced --as restored");
    run(restore + "produced --as restored-once --replication-factor 1");
    run(restore + "explicit --as restored-explicit");
    Path exported = Files.writeString(directory.resolve("exported.yaml"), run("export").out());
    run("topic delete orders");
    run("apply " + exported);
    String[] growing = {
      "orders", "produced", "applied", "restored", "__consumer_offsets", FenceTopic.NAME
    };
    assertThat(FenceTopic.NAME).isEqualTo(ReplicaTargets.FENCES_TOPIC);
    assertThat(followers()).containsExactlyInAnyOrder(growing);

    nodes.start(2, 3);

    awaitReplicas(3, growing);
    awaitReplicas(3, "fitted");
    awaitReplicas(1, "explicit", "pinned", "declared", "restored-once", "restored-explicit");
    run("apply --fail-on-drift " + exported);
    assertThat(run("config describe --topic " + FenceTopic.NAME).out())
        .contains("min.insync.replicas=2");
  }

  @Test
  void aNumberThatWasLoweredForLackOfBrokersIsReachedWhateverTheDefault() throws Exception {
    nodes.config(1).put("default.replication.factor", "1");
    nodes.start(1);
    Path fit =
        file(
            "  two: {replication-factor: 2}\n  three: {replication-factor: 3}\n  five: {replication-factor: 5}\n");
    run("apply --fit " + fit);
    run("backup --to " + directory.resolve("backup"));
    String restore = "restore --from " + directory.resolve("backup") + " --topic ";
    run(restore + "three --as restored");
    run(restore + "three --as pinned");
    run("topic set-replication-factor 1 pinned");
    Path exported = Files.writeString(directory.resolve("exported.yaml"), run("export").out());
    assertThat(exported)
        .content()
        .containsIgnoringWhitespaces("restored: partitions: 1 replication-factor: 3");
    run("apply --fail-on-drift " + exported);

    nodes.start(2, 3);

    awaitReplicas(3, "three", "five", "restored");
    awaitReplicas(2, "two");
    awaitReplicas(1, "pinned");
    run("apply --fit --fail-on-drift " + fit);
  }

  @Test
  void aDeclaredNumberEndsFollowingTheDefault() throws Exception {
    nodes.start(1, 2, 3);
    run("topic create orders");
    awaitReplicas(3, "orders");
    Await.until("the mark", () -> followers().contains("orders"));

    run("apply " + file("  orders: {replication-factor: 3}\n"));

    Await.until("the end of the mark", () -> followers().isEmpty());
  }

  @Test
  void aGrowthFollowsItsThrottleAndTheDoctorLetsItRun() throws Exception {
    nodes.start(1);
    run("topic create orders");
    nodes.run("produce orders", ("x".repeat(100_000) + "\n").repeat(50)).requireSuccess();
    run("config set --cluster " + HealingConfig.THROTTLED_RATE + "=1");
    nodes.start(2);
    assertThat(nodes.run("doctor").out()).doesNotContain("set-replication-factor");
    nodes.start(3);
    Await.until("the growth", () -> run("topic moves").out().contains("orders-0"));
    assertThat(nodes.run("doctor").out()).doesNotContain("set-replication-factor");
    var remedies = new PrintedRemedies(() -> nodes.run(PrintedRemedies.DOCTOR).json());
    assertThat(remedies.follow("single-replica", "topic moves").requireSuccess().out())
        .contains("orders-0");
    assertThat(run("balance").out()).contains(HealingConfig.THROTTLED_RATE);

    run("config set --cluster " + HealingConfig.THROTTLED_RATE + "=50000000");

    awaitReplicas(3, "orders");
  }

  @Test
  void aConfiguredDefaultIsNotTakenForThree() throws Exception {
    nodes.config(1).put("default.replication.factor", "2");
    nodes.config(2).put("default.replication.factor", "2");
    nodes.start(1, 2);
    assertThat(run("topic create orders").err()).doesNotContain("grows to the default");
    run("topic create single -r 1");
    downgrade();

    assertThat(run("feature upgrade").err()).contains("default single").doesNotContain("orders");
  }

  @Test
  void aCopyOfAllDescribedConfigsKeepsItsOwnReplicationFactor() throws Exception {
    nodes.start(1);
    run("topic create orders");
    var orders = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    Config described = admin.describeConfigs(List.of(orders)).all().get().get(orders);
    assertThat(described.get(DefaultReplicaMarks.REPORTED))
        .matches(entry -> entry.isReadOnly() && entry.isDefault());
    Map<String, String> configs = new HashMap<>();
    described.entries().stream()
        .filter(entry -> entry.value() != null)
        .forEach(entry -> configs.put(entry.name(), entry.value()));

    admin.createTopics(List.of(new NewTopic("copy", 1, (short) 1).configs(configs))).all().get();

    assertThat(followers()).containsExactly("orders");
  }

  @Test
  void topicsFollowARaisedDefault() throws Exception {
    nodes.config(1).put("default.replication.factor", "1");
    nodes.start(1, 2, 3);
    run("topic create created");
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of("bootstrap.servers", nodes.address(1)),
            new StringSerializer(),
            new StringSerializer())) {
      producer.send(new ProducerRecord<>("automatic", "a")).get();
    }
    awaitReplicas(1, "created", "automatic");
    nodes.stop(1);

    nodes.config(1).put("default.replication.factor", "2");
    nodes.start(1);

    awaitReplicas(2, "created", "automatic");
  }

  private void downgrade() throws Exception {
    var downgrade =
        new FeatureUpdate(
            ClusterFeatures.UPGRADED_FORMAT_LEVEL, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    admin
        .updateFeatures(
            Map.of(MetadataBootstrap.TIDEMARK_FEATURE, downgrade), new UpdateFeaturesOptions())
        .all()
        .get();
  }

  @Test
  void theFeatureUpgradePrintsTheCommandForOlderTopics() throws Exception {
    nodes.start(1);
    downgrade();
    run("topic create old");
    assertThat(followers()).isEmpty();
    nodes.run("topic set-replication-factor default old").requireRejected(1, "feature upgrade");

    String command = "topic set-replication-factor default old";
    assertThat(run("feature upgrade").err()).contains("tidemark " + command);
    run(command);

    assertThat(followers()).containsExactly("old");
  }
}

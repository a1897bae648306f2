package dev.tidemark.process;

import static dev.tidemark.process.TieredCluster.RECORDS;
import static dev.tidemark.process.TieredCluster.requireRecords;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies of tiered topics: both kinds of backups, and links. */
@Tag("slow")
@Tag("tiering")
class TieredCopiesIT {
  @TempDir Path dir;
  private SeaweedFs store;

  @BeforeEach
  void start() throws Exception {
    store = SeaweedFs.start(dir.resolve("store"));
  }

  @AfterEach
  void stop() {
    store.close();
  }

  @Test
  void anOnlineBackupHasTheHistoryAndIsRestoredWithOrWithoutABucket() throws Exception {
    Path backup = dir.resolve("backup");
    try (TieredCluster original = new TieredCluster(store, "history", 1)) {
      original.fill("orders");
      // Longer than the default retention, so that the order of the restored configs matters.
      original.nodes.command("config set --cluster log.retention.ms=9000000000").requireSuccess();
      original
          .nodes
          .command("config set --topic orders local.retention.ms=8000000000")
          .requireSuccess();
      original.nodes.command("config unset --topic orders retention.ms").requireSuccess();
      original.nodes.command("backup --to " + backup).requireSuccess();
    }

    try (TieredCluster withBucket = new TieredCluster(store, "other", 1)) {
      withBucket.nodes.command("restore --topic orders --from " + backup).requireSuccess();
      withBucket.awaitLocalStart("orders", RECORDS / 2);
      requireRecords(withBucket.nodes, "orders", 0, RECORDS);
    }
    try (NodeCluster plain = NodeCluster.start(1)) {
      assertThat(plain.command("restore --from " + backup).requireSuccess().err())
          .contains("orders is restored without tiered storage", "needs a bucket");
      assertThat(plain.command("topic describe orders").out())
          .doesNotContain("remote", "local.retention");
      requireRecords(plain, "orders", 0, RECORDS);
    }
  }

  @Test
  void aLinkCountsAndCopiesTheHistoryButNotItsConfigs() throws Exception {
    Path links = Installation.get().newDirectory("links");
    try (TieredCluster source = new TieredCluster(store, "history", 1);
        NodeCluster target = NodeCluster.start(1, "tidemark.link.config.dir=" + links)) {
      source.fill("orders");
      Files.writeString(
          links.resolve("east.properties"), "bootstrap.servers=" + source.nodes.bootstrap());
      String options =
          " east --topics orders --groups .* --source-bootstrap-server " + source.nodes.bootstrap();

      JsonNode report =
          target.command("link check" + options + " --format json").requireSuccess().json();
      target.command("link create" + options).requireSuccess();

      assertThat(report.get("bytes").asLong()).isBetween(1_000L * RECORDS, 1_100L * RECORDS);
      assertThat(report.get("notes").toString()).contains("orders is tiered at the source");
      target.await(
          "the mirror", () -> target.command("link describe east").out().contains("has caught up"));
      requireRecords(target, "orders", 0, RECORDS);
      assertThat(target.command("topic describe orders").out())
          .doesNotContain("remote", "local.retention");
    }
  }

  @Test
  void aRestoredClusterDeletesNothingUntilItClaimsTheBucket() throws Exception {
    try (TieredCluster tiered = new TieredCluster(store, "history", 1)) {
      NodeCluster cluster = tiered.nodes;
      NodeUnderTest node = cluster.node(1);
      tiered.fill("orders");
      tiered.fill("dropped");
      Uuid dropped = cluster.describe("dropped").topicId();
      node.stop();
      offline("backup", node, "--to");
      node.start();
      node.awaitReady();
      tiered.produce("orders", RECORDS, 2 * RECORDS); // which the restored cluster will not know
      tiered.awaitLocalStart("orders", RECORDS);
      node.stop();
      List<String> keys = tiered.keysOf(dropped);

      Files.move(node.dataDir(), node.dataDir().resolveSibling("original"));
      offline("restore", node, "--from");
      node.start();
      node.awaitReady();
      cluster.admin().deleteTopics(List.of("dropped")).all().get();

      tiered.awaitFinding("remote-unclaimed");
      long sinceMs = unclaimedMs(cluster);
      cluster.await(
          "ten passes", () -> unclaimedMs(cluster) > sinceMs + 10 * TieredCluster.TASK_INTERVAL_MS);
      requireRecords(cluster, "orders", 0, RECORDS);
      assertThat(tiered.keysOf(dropped)).isEqualTo(keys);

      assertThat(tiered.follow("remote-unclaimed", "remote claim").requireSuccess().out())
          .contains("owns", "No history was lost");

      cluster.await("the deletion", () -> tiered.keysOf(dropped).isEmpty());
      tiered.produce("orders", RECORDS, 3 * RECORDS);
      tiered.awaitLocalStart("orders", 2 * RECORDS);
      requireRecords(cluster, "orders", 0, 3 * RECORDS);
    }
  }

  private static long unclaimedMs(NodeCluster cluster) throws IOException {
    return cluster.command("remote status --format json").json().at("/brokers/0/forMs").asLong();
  }

  private static void offline(String command, NodeUnderTest node, String option) throws Exception {
    String backup = node.dataDir().resolveSibling("offline").toString();
    Ran.of(
            Installation.get()
                .command(Map.of(), command, "--config", "" + node.config(), option, backup),
            "")
        .requireSuccess();
  }
}

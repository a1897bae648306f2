package dev.tidemark.process;

import static dev.tidemark.process.TieredCluster.RECORDS;
import static dev.tidemark.process.TieredCluster.requireRecords;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.fault.Kcat;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Needed;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes and a real store, as clients and operators see them. */
@Tag("slow")
@Tag("tiering")
class TieredStorageIT {
  private static SeaweedFs store;
  private static TieredCluster tiered;
  private static NodeCluster cluster;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    store = SeaweedFs.start(dir);
    tiered = new TieredCluster(store, "history", 3);
    cluster = tiered.nodes;
  }

  @AfterAll
  static void stop() {
    if (tiered != null) {
      tiered.close();
    }
    if (store != null) {
      store.close();
    }
  }

  @Test
  void historyOutlivesItsLeaderAndANewDiskCopiesOnlyTheLocalLog() throws Exception {
    Needed.of(Kcat.isInstalled(), "kcat");
    tiered.fill("orders");
    String clusterId = cluster.admin().describeCluster().clusterId().get();
    NodeUnderTest first = cluster.node(1);

    first.kill();
    cluster.awaitLeader("orders", 2);
    requireRecords(cluster, "orders", 0, RECORDS);

    Files.move(first.dataDir(), first.dataDir().resolveSibling("lost"));
    first.formatWith(clusterId, "--no-initial-controllers").requireSuccess();
    first.start();
    first.awaitReady();
    cluster.awaitInSync("orders");
    cluster.command("topic elect orders").requireSuccess();
    cluster.awaitLeader("orders", 1);

    assertThat(tiered.offset("orders", OffsetSpec.earliestLocal()))
        .isGreaterThanOrEqualTo(RECORDS / 2);
    requireKcatReadsAll(cluster.connection(""));
  }

  @Test
  void historyIsReadOverTlsFromSeveralShards() throws Exception {
    Needed.of(Kcat.isInstalled(), "kcat");
    String configs = TieredCluster.configs(store, "secured") + "tidemark.data.shards=4\n";
    try (TieredCluster secured =
        new TieredCluster(
            store.open("secured"), NodeCluster.startSecured(3, TestSecurity.create(), configs))) {
      secured.fill("orders");
      secured
          .nodes
          .command("acl add --principal User:app --consumer --topic orders --group g")
          .requireSuccess();
      secured.nodes.node(1).kill();
      secured.nodes.awaitLeader("orders", 2);

      requireKcatReadsAll(secured.nodes.connection(TestSecurity.USER));
    }
  }

  private static void requireKcatReadsAll(Map<String, String> connection) throws Exception {
    try (Kcat kcat = new Kcat(connection, List.of("-C", "-t", "orders", "-o", "beginning", "-e"))) {
      Await.until("the end of kcat", () -> !kcat.isRunning());
      TieredCluster.requireValues(kcat.lines(), 0, RECORDS);
    }
  }

  @Test
  void commandsMetricsAndPagesStartWhereClientsDo() throws Exception {
    tiered.fill("shown");

    // First, so that the history is not in the broker's cache yet.
    JsonNode page =
        new ObjectMapper().readTree(get("/dashboard/api/records?topic=shown&partition=0&offset=0"));
    assertThat(page.findValue("records").get(0).get("offset").asLong()).isZero();
    JsonNode described =
        cluster.command("topic describe shown --format json").json().at("/partitions/0");
    assertThat(described.get("startOffset").asLong()).isZero();
    assertThat(described.get("localStartOffset").asLong()).isPositive();
    assertThat(described.get("remoteBytes").asLong())
        .isGreaterThan(described.get("sizeBytes").asLong());
    assertThat(cluster.command("contract shown").requireSuccess().out())
        .contains("The bucket has ");
    assertThat(cluster.command("remote status").requireSuccess().out())
        .contains(store.url("history"), "shown");
    assertThat(cluster.command("verify shown").requireSuccess().out())
        .contains("Not checked", "shown-0 (offsets 0 to ");
    TieredCluster.requireValues(
        cluster
            .command("consume shown --from-beginning -e")
            .requireSuccess()
            .out()
            .lines()
            .toList(),
        0,
        RECORDS);
    assertThat(get("/metrics"))
        .contains(
            "kafka_log_log_logstartoffset{partition=\"0\",topic=\"shown\"} 0.0",
            "kafka_server_brokertopicmetrics_remotelogsizebytes{topic=\"shown\"}",
            "kafka_server_brokertopicmetrics_remotecopylagbytes{topic=\"shown\"}",
            "tidemark_remote_store_state{state=\"ok\"} 1.0",
            "tidemark_remote_upload_overdue_seconds{topic=\"shown\"}",
            "tidemark_remote_unreadable{partition=\"0\",topic=\"shown\"} 0.0",
            "tidemark_remote_requests_total{kind=\"PUT\"}");
  }

  /** The console gives a download only a few seconds, and then asks its user to try again. */
  private static String get(String path) throws Exception {
    URI uri = URI.create("http://" + cluster.node(1).httpAddress().orElseThrow() + path);
    HttpClient client = HttpClient.newHttpClient();
    Callable<HttpResponse<String>> request =
        () ->
            client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
    HttpResponse<String> first = request.call();
    HttpResponse<String> response =
        first.body().contains("being downloaded") ? request.call() : first;
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }

  @Test
  void localTrafficGoesOnWhileTheStoreHangsAndDoctorNamesIt() throws Exception {
    tiered.fill("busy");

    store.freeze();
    try {
      tiered.produce("busy", RECORDS, 2 * RECORDS);
      assertThat(tiered.awaitFinding("remote-unavailable").get("problem").asText())
          .contains(" free, and is ");
      assertThat(tiered.offset("busy", OffsetSpec.earliestLocal())).isLessThanOrEqualTo(RECORDS);
      TieredCluster.requireValues(
          cluster
              .command("consume busy -e --last " + RECORDS)
              .requireSuccess()
              .out()
              .lines()
              .toList(),
          RECORDS,
          2 * RECORDS);
    } finally {
      store.thaw();
    }

    tiered.awaitLocalStart("busy", RECORDS + RECORDS / 2);
    requireRecords(cluster, "busy", 0, 2 * RECORDS);
  }

  @Test
  void aMissingObjectIsNamedAndDoctorsRemedyGetsReadersPastIt() throws Exception {
    tiered.fill("holed");
    tiered.objects.delete(tiered.keysOf(cluster.describe("holed").topicId()).get(0));

    try (Kcat reader =
        new Kcat(cluster.connection(""), List.of("-C", "-t", "holed", "-o", "beginning"))) {
      tiered.awaitFinding("remote-object-damaged");
      assertThat(reader.lines()).isEmpty();
    }
    tiered.follow("remote-object-damaged", "topic delete-records").requireSuccess();

    int start = (int) tiered.offset("holed", OffsetSpec.earliest());
    assertThat(start).isBetween(1, RECORDS / 2);
    requireRecords(cluster, "holed", start, RECORDS);
    assertThat(cluster.command("doctor").out()).doesNotContain("remote-object-damaged");
  }

  @Test
  void doctorNamesTheTransactionThatHoldsUpUploads() throws Exception {
    tiered.fill("held");
    try (var producer =
        new KafkaProducer<>(
            Map.<String, Object>of(
                "bootstrap.servers", cluster.bootstrap(), "transactional.id", "held"),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("held", "undecided")).get();
      tiered.produce("held", RECORDS, 2 * RECORDS);

      assertThat(tiered.follow("remote-upload-overdue", "remote status").out())
          .contains("a transaction is open");
      producer.commitTransaction();
    }

    tiered.awaitLocalStart("held", RECORDS + RECORDS / 2);
    assertThat(cluster.command("doctor").out()).doesNotContain("a transaction is open");
  }

  @Test
  void aDeletedTopicLeavesTheBucket() throws Exception {
    tiered.fill("doomed");
    Uuid id = cluster.describe("doomed").topicId();
    assertThat(tiered.keysOf(id)).isNotEmpty();

    cluster.admin().deleteTopics(List.of("doomed")).all().get();

    cluster.await("an empty prefix", () -> tiered.keysOf(id).isEmpty());
  }
}

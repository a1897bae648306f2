package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.LocalNodes;
import dev.tidemark.server.node.LocalSecurity;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The console as a developer uses it, on three secured brokers. Alice has ACLs on two topics and
 * one group.
 */
@Tag("slow")
@Tag("console")
class RecordBrowserIT {
  private static final int ORDERS = 60_000;
  private static final int MAX_STEPS = 200;
  private static final long START_MS = System.currentTimeMillis() - 3_600_000;

  @TempDir static Path directory;
  private static ConsoleCluster cluster;
  private static LocalNodes nodes;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        ConsoleCluster.start(
            directory,
            Map.of("transaction.state.log.num.partitions", "1", "log.cleaner.backoff.ms", "100"));
    nodes = cluster.nodes();
    admin = Admin.create(client(Map.of()));
    create(new NewTopic("orders", 6, (short) 3));
    create(new NewTopic("payments", 1, (short) 3));
    create(new NewTopic("notes", 3, (short) 3).configs(Map.of("cleanup.policy", "compact")));
    send(Map.of("compression.type", "lz4"), ORDERS, RecordBrowserIT::order);
    for (String group : List.of("billing", "payroll")) {
      var offsets =
          Map.of(
              new TopicPartition("orders", 1), new OffsetAndMetadata(10),
              new TopicPartition("payments", 0), new OffsetAndMetadata(0));
      admin.alterConsumerGroupOffsets(group, offsets).all().get();
    }
    for (String acl :
        List.of(
            "--topic orders --group billing --operation read",
            "--topic notes --operation read,write")) {
      nodes.run("acl add --principal User:alice " + acl).requireSuccess();
    }
    Await.until("the ACLs", () -> post("alice", "cursor?topic=notes", "").statusCode() == 200);
  }

  /** Partition 0 stays empty. */
  private static ProducerRecord<String, String> order(int i) {
    String value =
        "{\"id\":%d,\"customer\":{\"name\":\"Customer %d\",\"vip\":%b},\"items\":[\"tea\",\"cups\"],\"total\":%d.50,\"note\":%s}"
            .formatted(i, i % 97, i % 3 == 0, i % 80, i % 2_000 == 7 ? "\"Gift wrap\"" : "null");
    return new ProducerRecord<>(
        "orders",
        1 + i % 5,
        START_MS + i * 10L,
        "order-" + i,
        value,
        List.of(new RecordHeader("trace-id", ("trace-" + i).getBytes(UTF_8))));
  }

  @AfterAll
  static void stop() throws IOException {
    admin.close();
    nodes.close();
  }

  private static Map<String, Object> client(Map<String, Object> configs) throws IOException {
    Map<String, Object> all = new HashMap<>(configs);
    all.putAll(
        new LocalSecurity(directory.resolve("security"), List.of("alice")).clientConfigs("admin"));
    all.put("bootstrap.servers", nodes.address(1));
    all.put("enable.metrics.push", false);
    return all;
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> configs)
      throws IOException {
    return new KafkaProducer<>(client(configs), new StringSerializer(), new StringSerializer());
  }

  private static void create(NewTopic topic) throws Exception {
    admin.createTopics(List.of(topic)).all().get();
    Await.until(
        "the leaders of " + topic.name(),
        () -> post("admin", "cursor?topic=" + topic.name(), "").body().contains("\"failures\":[]"));
  }

  private static void send(
      Map<String, Object> configs, int count, IntFunction<ProducerRecord<String, String>> record)
      throws Exception {
    try (var producer = producer(configs)) {
      for (var sent : IntStream.range(0, count).mapToObj(record).map(producer::send).toList()) {
        sent.get();
      }
    }
  }

  private static HttpResponse<String> post(String user, String path, String body) throws Exception {
    return cluster.api("POST", user, path, body);
  }

  private static void browse(String user, String part) throws Exception {
    cluster.browse("records.cjs", user, part);
  }

  /** Steps a cursor from one end of a topic to the other. */
  private static List<JsonNode> walk(String topic, boolean isBackward) throws Exception {
    String query =
        "cursor?max-records=40&topic=" + topic + (isBackward ? "" : "&offset=0&direction=newer");
    Map<Integer, Long> positions = new HashMap<>();
    List<JsonNode> records = new ArrayList<>();
    for (int steps = 0; steps < MAX_STEPS; steps++) {
      String body = new ObjectMapper().writeValueAsString(Map.of("positions", positions));
      JsonNode step = Http.json(post("admin", query, body));
      assertThat(step.get("failures")).as("%s", step).isEmpty();
      step.get("records").forEach(records::add);
      boolean isDone = true;
      for (JsonNode range : step.get("ranges")) {
        positions.put(range.get("partition").asInt(), range.get("to").asLong());
        isDone &=
            range.get("to").equals(range.get(isBackward ? "logStartOffset" : "highWatermark"));
      }
      if (isDone) {
        return records;
      }
    }
    throw new AssertionError("no end after " + MAX_STEPS + " steps");
  }

  /** Both directions' keys, in the order of a forward walk. */
  private static List<List<String>> keysBothWays(String topic) throws Exception {
    List<JsonNode> backward = walk(topic, true);
    Collections.reverse(backward);
    return List.of(keys(walk(topic, false)), keys(backward));
  }

  private static List<String> keys(List<JsonNode> records) {
    return records.stream().map(one -> one.path("key").asText()).toList();
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(String::valueOf).toList();
  }

  @Test
  void aTopicOpensWithItsNewestRecordsAndASearchKeepsItsMatches() throws Exception {
    create(new NewTopic("large", 2, (short) 1));
    send(
        Map.of(),
        30,
        i -> new ProducerRecord<>("large", i % 2, START_MS + i, "" + i, "x".repeat(300_000)));
    assertThat(keysBothWays("large")).containsOnly(numbers(30));
    try (var producer = producer(Map.of("transactional.id", "payments"))) {
      producer.initTransactions();
      for (String outcome : List.of("aborted", "committed", "open")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("payments", outcome)).get();
        switch (outcome) {
          case "aborted" -> producer.abortTransaction();
          case "committed" -> producer.commitTransaction();
          default -> browse("admin", "browse");
        }
      }
      producer.abortTransaction();
    }
  }

  @Test
  void twoHundredPartitionsAreMergedByTimestamp() throws Exception {
    create(new NewTopic("wide", 200, (short) 1));
    send(Map.of(), 600, i -> new ProducerRecord<>("wide", i * i % 199, START_MS + i, "" + i, "v"));
    assertThat(keysBothWays("wide")).containsOnly(numbers(600));
    String from = "cursor?topic=wide&direction=newer&timestamp=" + (START_MS + 598);
    assertThat(Http.json(post("admin", from, "")).findValuesAsText("key"))
        .containsExactly("598", "599");
  }

  @Test
  void timestampsOutOfOrderNeitherLoseNorRepeatARecord() throws Exception {
    create(new NewTopic("unordered", 3, (short) 1));
    send(
        Map.of("batch.size", 200),
        500,
        i -> new ProducerRecord<>("unordered", i % 3, START_MS + i * 7919 % 101, "" + i, "v"));
    assertThat(keysBothWays("unordered"))
        .allSatisfy(keys -> assertThat(keys).containsExactlyInAnyOrderElementsOf(numbers(500)));
  }

  @Test
  void theGapsOfACompactedTopicAreCrossedInOneStep() throws Exception {
    create(
        new NewTopic("compacted", 1, (short) 1)
            .configs(
                Map.of(
                    "cleanup.policy",
                    "compact",
                    "segment.ms",
                    "100",
                    "min.cleanable.dirty.ratio",
                    "0")));
    send(
        Map.of(),
        50_000,
        i -> new ProducerRecord<>("compacted", i % 10_000 == 0 ? "kept-" + i : "replaced", "v"));
    Await.until(
        "the compaction",
        () -> {
          send(
              Map.of(), 1, i -> new ProducerRecord<>("compacted", "replaced", "rolls the segment"));
          return post("admin", "cursor?topic=compacted&max-records=100", "")
              .body()
              .contains("kept-0");
        });
    assertThat(keysBothWays("compacted"))
        .allSatisfy(keys ->
            assertThat(keys)
                .startsWith(
                    "kept-0", "kept-10000", "kept-20000", "kept-30000", "kept-40000", "replaced"));
  }

  @Test
  void aBatchThatIsTooLargeToDecodeIsShownAsSuchAndPassed() throws Exception {
    create(new NewTopic("bomb", 1, (short) 1));
    Map<String, Object> configs =
        Map.of("compression.type", "zstd", "max.request.size", 20 << 20, "batch.size", 0);
    send(configs, 3, i -> new ProducerRecord<>("bomb", "" + i, "x".repeat(i == 1 ? 9 << 20 : 1)));
    assertThat(keysBothWays("bomb")).containsOnly(List.of("0", "", "2"));
    assertThat(walk("bomb", true).get(1).get("problem").asText()).contains("Use a Kafka client");
  }

  @Test
  void aPartitionWithoutALeaderIsShownAsSuchAndIsNotDone() throws Exception {
    create(new NewTopic("fragile", Map.of(0, List.of(1), 1, List.of(3))));
    send(Map.of(), 2, i -> new ProducerRecord<>("fragile", i, "k", "needle"));
    nodes.stop(3);
    try {
      browse("admin", "offline");
    } finally {
      nodes.start(3);
    }
    Await.until(
        "both records",
        () -> Http.json(post("admin", "cursor?topic=fragile", "")).path("records").size() == 2);
  }

  @Test
  void aRecordIsProducedAndAppearsInTheLiveTail() throws Exception {
    create(new NewTopic("burst", Map.of(0, List.of(1))));
    nodes
        .run("acl add --principal User:alice --topic burst --operation read,write")
        .requireSuccess();
    try {
      browse("alice", "produce");
    } finally {
      admin.deleteTopics(List.of("burst")).all().get();
    }
    assertThat(nodes.run("consume notes --from-beginning -e --format json").requireSuccess().out())
        .contains("<b>k</b>", "grüß", "console", "\"value\":null");
  }

  @Test
  void producingNeedsWriteAndTheBodyThatWasPreviewed() throws Exception {
    String record = "{\"key\":{\"text\":\"k\"},\"value\":{\"text\":\"v\"}}";
    assertThat(post("alice", "change/produce?topic=orders", record).body())
        .contains("needs WRITE permission");
    String produce = "change/produce?topic=notes";
    String confirm = Http.json(post("alice", produce, record)).get("confirm").asText();
    assertThat(
            post("alice", produce + "&confirm=" + confirm, record.replace("\"v\"", "\"w\""))
                .statusCode())
        .isEqualTo(409);
    assertThat(post("alice", produce, "{\"key\":{\"text\":\"k\"}}").body())
        .contains("has no value");
    assertThat(post("alice", produce, "{\"value\":{\"text\":\"v\"}}").body())
        .contains("needs a key");
    assertThat(post("alice", produce + "&partition=3", record).body()).contains("from 0 to 2");
    assertThat(post("admin", "change/produce?topic=__consumer_offsets", record).body())
        .contains("Only its coordinator");
  }

  @Test
  void aUserWithoutDescribeOnTheClusterSeesExactlyTheirTopicsAndGroups() throws Exception {
    browse("alice", "restricted");
    for (String page : List.of("topic?name=", "topic-partitions?name=", "group?id=")) {
      String existing = page.startsWith("group") ? "payroll" : "payments";
      assertThat(
              cluster.api("GET", "alice", page + existing, "").body().replace(existing, "absent"))
          .contains("AUTHORIZATION_FAILED")
          .isEqualTo(cluster.api("GET", "alice", page + "absent", "").body());
    }
    assertThat(cluster.api("GET", "alice", "topics?filter=pay", "").body())
        .contains("\"total\":0", "\"partitions\":0");
    assertThat(cluster.api("GET", "alice", "groups", "").body())
        .contains("billing")
        .doesNotContain("pay");
  }

  @Test
  void aCanceledLoginShowsASentence() throws Exception {
    var response =
        Http.send(
            "GET",
            cluster.origin() + "/dashboard/",
            new byte[0],
            "Accept",
            "text/html,application/xhtml+xml,*/*");
    assertThat(response.body()).startsWith("This node requires authentication.");
    assertThat(response.headers().firstValue("WWW-Authenticate")).isPresent();
  }
}

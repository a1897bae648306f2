package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The dashboard of {@code tidemark dev} in a real browser. Screenshots go to target/screenshots.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DashboardIT {
  private static final String MARKUP = "<b>\"bold\" & 'brave'?#%</b>";
  private static final String LONG_NAME = "x".repeat(200);

  private static BrokerUnderTest dev;
  private static String url;

  @BeforeAll
  static void start() throws Exception {
    Browser.require();
    dev = BrokerUnderTest.startCluster(Installation.get().newDirectory("data"), 0);
    url = dev.announcement().get(5).replace("Dashboard: ", "");
    try (Admin admin = Admin.create(client(Map.of()));
        var producer = producer(Map.of("compression.type", "gzip"))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", Map.of(0, List.of(2, 3, 1))),
                  new NewTopic("events", Map.of(0, List.of(2, 3)))
                      .configs(Map.of("retention.ms", "-1")),
                  new NewTopic("payments", 29, (short) 3)
                      .configs(Map.of("min.insync.replicas", "2", "tidemark.commit.slack", "1")),
                  new NewTopic(LONG_NAME, Map.of(0, List.of(1)))))
          .all()
          .get();
      for (var sent : records().stream().map(producer::send).toList()) {
        sent.get();
      }
      admin
          .alterConsumerGroupOffsets(
              MARKUP, Map.of(new TopicPartition("payments", 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
  }

  private static List<ProducerRecord<String, String>> records() {
    List<ProducerRecord<String, String>> records = new ArrayList<>();
    records.add(new ProducerRecord<>("orders", "first"));
    for (int i = 0; i < 414; i++) {
      records.add(
          new ProducerRecord<>(
              "payments",
              i < 14 ? 0 : 1,
              MARKUP,
              MARKUP,
              List.of(new RecordHeader(MARKUP, MARKUP.getBytes(UTF_8)))));
    }
    Instant start = Instant.parse("2024-01-01T13:00:00Z");
    for (int i = 0; i < 1_500; i++) {
      String json = "{\"id\":9007199254740993,\"note\":\"a, {b}\",\"n\":" + i + "}";
      records.add(
          new ProducerRecord<>("events", 0, start.plusSeconds(i).toEpochMilli(), "key-" + i, json));
    }
    return records;
  }

  private static Map<String, Object> client(Map<String, Object> configs) {
    Map<String, Object> all = new HashMap<>(configs);
    all.put("bootstrap.servers", dev.bootstrap());
    all.put("enable.metrics.push", false);
    return all;
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> configs) {
    return new KafkaProducer<>(client(configs), new StringSerializer(), new StringSerializer());
  }

  private static KafkaConsumer<String, String> consumer(String protocol) {
    return new KafkaConsumer<>(
        client(
            Map.of(
                "group.id", protocol, "group.protocol", protocol, "client.id", MARKUP + protocol)),
        new StringDeserializer(),
        new StringDeserializer());
  }

  @AfterAll
  static void stop() throws Exception {
    if (dev != null) {
      assertThat(dev.stop()).as(dev.log()).isZero();
    }
  }

  @Test
  @Tag("slow")
  @Tag("console")
  void thePrintedCurlLineProduces() throws Exception {
    Needed.program("curl");
    assertThat(
            Ran.of(new ProcessBuilder("sh", "-c", dev.announcement().get(3)), "")
                .requireSuccess()
                .out())
        .contains("\"token\":");
  }

  @Test
  @Tag("slow")
  @Tag("console")
  void actionsNeedTheTokenAndThePagesOwnOrigin() throws Exception {
    String[] parts = url.split("#token=", -1);
    String action = parts[0] + "api/dev/kill?broker=1";
    String header = "Tidemark-Dev-Token";
    assertThat(Http.send("POST", action, new byte[0]).statusCode()).isEqualTo(403);
    assertThat(
            Http.send(
                    "POST", action, new byte[0], header, parts[1], "Origin", "http://site.example")
                .statusCode())
        .isEqualTo(403);
    assertThat(Http.send("POST", action, new byte[0], header, parts[1]).body())
        .contains("Broker 1 serves these controls");
    assertThat(Http.get(parts[0] + "..%2Fdashboard%2Fapp.js").statusCode()).isEqualTo(404);
  }

  @Test
  @Tag("slow")
  @Tag("console")
  void theTokenTurnsTheFormsOn() throws Exception {
    String[] parts = url.split("#token=", -1);
    String create = parts[0] + "api/change/create-topic?topic=previewed";
    String[] headers = {"Tidemark-Console", "true", "Tidemark-Dev-Token", "wrong"};
    assertThat(Http.send("POST", create, new byte[0], headers).body()).contains("read-only");
    headers[3] = parts[1];
    assertThat(Http.send("POST", create, new byte[0], headers).body()).contains("Create previewed");
  }

  @Test
  @Tag("slow")
  @Tag("console")
  @Order(1) // the other tests add topics and move leaders
  void everyPageWorksByKeyboardAndUsersTextStaysText() throws Exception {
    try (var producer =
            producer(Map.of("transactional.id", MARKUP, "transaction.timeout.ms", 600_000));
        var classic = consumer("classic");
        var modern = consumer("consumer")) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(LONG_NAME, "open")).get();
      for (var member : List.of(classic, modern)) {
        member.subscribe(List.of("orders"));
        Await.until(
            "an assignment",
            () -> member.poll(Duration.ofMillis(50)).isEmpty() && !member.assignment().isEmpty());
      }
      Browser.run("pages.cjs", url, MARKUP);
      producer.abortTransaction();
    }
  }

  @Test
  @Tag("slow")
  @Tag("console")
  @Order(2)
  void buttonsWorkByKeyboard() throws Exception {
    Browser.run("controls.cjs", url);
  }

  @Test
  @Tag("slow")
  @Tag("console")
  void theFirstTourLosesATail() throws Exception {
    assertThat(Browser.run("tour.cjs", url, "0"))
        .contains("acks=all at broker 2 → 200 offset 0", "6 of 6 steps done");
  }

  @ParameterizedTest
  @Tag("nightly")
  @Tag("console")
  @CsvSource({
    "1,'[a, b, c, d, x]'",
    "2,4 of 4",
    "3,5 of 5",
    "4,[300 bytes]",
    "5,UNKNOWN_LEADER_EPOCH",
    "6,→ 2400 s",
    "7,409 POSITION_LOST"
  })
  void theOtherToursRunToTheirEnd(String index, String shown) throws Exception {
    assertThat(Browser.run("tour.cjs", url, index)).contains(shown);
  }
}

package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Http;
import dev.tidemark.testing.Ran;
import java.util.List;
import java.util.Map;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The dashboard of {@code tidemark dev} in a real browser. Screenshots go to target/screenshots.
 */
class DashboardIT {
  private static final String MARKUP = "<b>\"bold\" & 'brave'</b>";

  private static BrokerUnderTest dev;
  private static String url;

  @BeforeAll
  static void start() throws Exception {
    Browser.require();
    dev = BrokerUnderTest.startCluster(Installation.get().newDirectory("data"), 0);
    url = dev.announcement().get(5).replace("Dashboard: ", "");
  }

  @AfterAll
  static void stop() throws Exception {
    if (dev != null) {
      assertThat(dev.stop()).as(dev.log()).isZero();
    }
  }

  @Test
  @Tag("slow")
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
  void buttonsWorkByKeyboardAndUsersTextStaysText() throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", dev.bootstrap());
    try (Admin admin = Admin.create(config);
        var producer =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("orders", Map.of(0, List.of(2, 3, 1))),
                  new NewTopic("x".repeat(200), Map.of(0, List.of(1)))))
          .all()
          .get();
      producer
          .send(
              new ProducerRecord<>(
                  "orders",
                  0,
                  MARKUP,
                  MARKUP,
                  List.of(new RecordHeader(MARKUP, MARKUP.getBytes(UTF_8)))))
          .get();
      admin
          .alterConsumerGroupOffsets(
              MARKUP, Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
          .all()
          .get();
    }
    Browser.run("controls.cjs", url, MARKUP, "target/screenshots");
  }

  @Test
  @Tag("slow")
  void theFirstTourLosesATail() throws Exception {
    assertThat(Browser.run("tour.cjs", url, "0"))
        .contains("acks=all at broker 2 → 200 offset 0", "6 of 6 steps done");
  }

  @ParameterizedTest
  @Tag("nightly")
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

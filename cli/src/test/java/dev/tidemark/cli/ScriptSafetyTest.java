package dev.tidemark.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.TimeConverter;
import dev.tidemark.cli.health.PrintedRemedies;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inputs of scripts, on a broker with default configs. */
@Tag("slow")
@Tag("commands")
class ScriptSafetyTest {
  @TempDir static Path folder;
  private static BrokerProcess broker;

  @BeforeAll
  static void start() throws Exception {
    broker =
        BrokerProcess.start(
            Map.of(
                "listeners",
                "PLAINTEXT://127.0.0.1:0",
                "log.dirs",
                folder.resolve("data").toString()),
            true);
    run("job\n".repeat(10), "produce jobs").requireSuccess();
  }

  @AfterAll
  static void stop() throws Exception {
    broker.stop();
  }

  private static CommandUnderTest run(String input, String command) {
    return CommandUnderTest.against("127.0.0.1:" + broker.port(), input, command);
  }

  private static CommandUnderTest ok(String command) {
    return run("", command).requireSuccess();
  }

  @Test
  void aTimeIsNotTakenForAnOffsetAndTheOldOffsetIsPrinted() throws IOException {
    String reset = "group reset-offsets billing --topic jobs --format json --to ";
    ok(reset + 4);
    long hourAgoMs = System.currentTimeMillis() - 3_600_000;
    for (long time :
        new long[] {
          hourAgoMs, hourAgoMs / 1_000, hourAgoMs * 1_000, hourAgoMs * 1_000_000, 20261231
        }) {
      run("", reset + time).requireRejected(2, "looks like a time");
    }
    assertThat(ok(reset + "@" + hourAgoMs).json().toString())
        .contains("\"newOffset\":0,\"oldOffset\":4");
    run("", reset + "2999-01-01T00:00Z").requireRejected(2, "in the future", "latest");
  }

  @Test
  void theIdleTimeoutStartsOnceTheConsumerHasJoined() {
    assertThat(ok("consume jobs --group nightly --from-beginning --timeout-ms 1").out())
        .hasLineCount(10);
    assertThat(ok("consume jobs --share-group workers --timeout-ms 1000").out()).hasLineCount(10);
    assertThat(ok("consume jobs --share-group workers --timeout-ms 1").out()).isEmpty();
  }

  @Test
  void aCopyToMorePartitionsWarnsUnlessItGoesByKey() {
    ok("topic create wide -p 6");
    String line = "{\"partition\":0,\"key\":\"a\",\"value\":\"v\"}\n";
    assertThat(run(line, "produce wide --format json").err()).contains("--partition-by-key");
    assertThat(run(line, "produce wide --format json --partition-by-key").err())
        .doesNotContain("Warning");
    assertThat(ok("consume wide -p 0 --from-beginning -e").out()).hasLineCount(1);
  }

  @Test
  void anExportLeavesOutAbortedRecords() throws Exception {
    Map<String, Object> configs =
        Map.of("bootstrap.servers", "127.0.0.1:" + broker.port(), "transactional.id", "shop");
    try (var producer =
        new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (int i = 0; i < 2; i++) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("aborted", "v")).get();
        producer.abortTransaction();
      }
    }
    String export = " --from-beginning -e --format json";
    assertThat(ok("consume aborted" + export).out()).isEmpty();
    assertThat(ok("consume aborted --consistency linearizable").out()).isEmpty();
    assertThat(ok("consume aborted" + export + " --isolation-level read_uncommitted").out())
        .hasLineCount(2);
  }

  @Test
  void aReadThatAnOpenTransactionHoldsUpSaysSo() throws Exception {
    Map<String, Object> configs =
        Map.of("bootstrap.servers", "127.0.0.1:" + broker.port(), "transactional.id", "slow");
    try (var producer =
        new KafkaProducer<>(configs, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("held", "open")).get();
      String ended = "the read of held-0 has ended at an open transaction";
      String waits = "Waiting: held-0 has an open transaction";

      assertThat(ok("consume held --from-beginning -e").err()).contains(ended);
      assertThat(ok("consume held --consistency eventual").err()).contains(ended);
      assertThat(ok("consume held --from-beginning --timeout-ms 4000").err())
          .contains(waits, ended);
      assertThat(ok("consume held --share-group held --timeout-ms 4000").err())
          .contains(waits, ended);
      assertThat(ok("consume held -e").err()).as("starts behind it").doesNotContain(ended);
      assertThat(ok("consume held --from-time 2999-01-01T00:00Z -e").err()).doesNotContain(ended);
      assertThat(ok("consume held --offset 1 -e").out()).isEmpty();
      assertThat(ok("consume held --from-beginning -e --isolation-level read_uncommitted").err())
          .doesNotContain("transaction");
      producer.abortTransaction();
    }
  }

  @Test
  void doctorNamesAJobThatAlwaysFails() throws Exception {
    run("good\nbad\n", "produce failing").requireSuccess();
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers", "127.0.0.1:" + broker.port(),
            "group.id", "crew",
            "share.acknowledgement.mode", "explicit");
    try (var worker =
        new KafkaShareConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
      worker.subscribe(List.of("failing"));
      Await.until(
          "a delivery beyond the limit",
          () -> {
            int deliveries = 0;
            for (var job : worker.poll(Duration.ofMillis(100))) {
              boolean fails = job.value().equals("bad");
              worker.acknowledge(job, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
              deliveries = job.deliveryCount().orElseThrow();
            }
            return deliveries > 5;
          });
    }

    assertThat(run("", "doctor").out()).contains("Share group crew has not finished offset 1 in");
    var remedies =
        new PrintedRemedies(
            () -> new ObjectMapper().readTree(run("", PrintedRemedies.DOCTOR).out()));
    assertThat(remedies.follow("stuck-record", "consume").requireSuccess().out())
        .isEqualTo("bad\n");
  }

  @Test
  void anObjectIsStoredAsItWasWritten() {
    String value = "{\"id\": 1712238412889623553,\"price\":1.10,\"city\":[\"Zürich\"]}";
    run("{\"key\":\"é\", \"value\": " + value + " }\n", "produce objects --format json")
        .requireSuccess();
    assertThat(ok("consume objects --from-beginning -e").out()).isEqualTo(value + "\n");
  }

  @Test
  void oversizedInputIsRejectedBeforeItIsBufferedAndErrorsQuoteLittle() {
    run("a\n" + "x".repeat(7 << 20), "produce long")
        .requireRejected(1, "line 2 is longer than", "1 record written");
    assertThat(run("", "topic list --command-config /dev/zero").err())
        .contains("larger than 16 MiB");
    assertThat(run("x".repeat(2 << 20), "user set alice").err()).contains("longer than");
    assertThat(run("\u001b[2J" + "x".repeat(5_000), "produce long --key-separator :").err())
        .doesNotContain("\u001b")
        .hasSizeLessThan(300);
  }

  @Test
  void overwrittenValuesArePrinted() {
    ok("group reset-offsets deleted --topic jobs --to 3");
    assertThat(ok("group delete deleted").err()).contains("jobs-0 was 3.");
    ok("topic create tuned");
    assertThat(ok("config set --topic tuned retention.ms=7").err())
        .contains("retention.ms was 604800000 by default.", "in milliseconds");
    assertThat(ok("config unset --topic tuned retention.ms").err()).contains("retention.ms was 7.");
    ok("quota set --user alice producer_byte_rate=50000000");
    assertThat(ok("quota unset --user alice").err()).contains("producer_byte_rate was 50000000.");
  }

  @Test
  void usualFormsOfTimesRatesAndAddressesAreUnderstood() {
    assertThat(
            List.of(
                "2026-12-31T14:30:00+0530",
                "2026-12-31 09:00:00 UTC",
                "2026-12-31 10:00:00 +01:00",
                "1798707600",
                "@1798707600000"))
        .map(new TimeConverter()::convert)
        .containsOnly(Instant.parse("2026-12-31T09:00:00Z"));
    assertThat(List.of("1h30m", "1.5 hours", "1 hour 30 minutes", "90min"))
        .map(new DurationConverter()::convert)
        .containsOnly(Duration.ofMinutes(90));
    assertThat(ok("catch-up --write-rate 20 --apply-rate 50000000 --outage 1m").err())
        .contains("write 50000000B");
    assertThat(
            ConfigDefinition.ofAddresses("bootstrap.servers")
                .parse("SASL_PLAINTEXT://a:1, [::1]:2"))
        .containsExactly("a:1", "[::1]:2");
  }

  @Test
  void whatAStoppedBrokerHoldsIsNotReportedAsEmpty(@TempDir Path directory) throws Exception {
    try (LocalNodes nodes = new LocalNodes(directory, 1)) {
      nodes.config(1).put("share.coordinator.state.topic.num.partitions", "1");
      nodes.start(1);
      nodes.run("topic create jobs -p 2").requireSuccess();
      nodes.run("group reset-offsets workers --share --topic jobs --to earliest").requireSuccess();
      nodes.start(2);
      nodes.run("topic reassign jobs -p 1 --replicas 2 --wait").requireSuccess();
      nodes.stop(2);
      assertThat(nodes.run("log-dirs").err()).contains("Broker 2 is fenced");
      CommandUnderTest read = nodes.run("consume jobs --share-group workers --timeout-ms 1");
      assertThat(read.exitCode()).isEqualTo(1);
      assertThat(read.err()).contains("has no leader");
    }
  }
}

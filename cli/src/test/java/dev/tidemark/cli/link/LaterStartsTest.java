package dev.tidemark.cli.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.link.TopicSync;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Promotes mirrors that have deleted records which their source still has. */
@Tag("slow")
@Tag("links")
class LaterStartsTest {
  private static final String NO_LOSS = "Nothing was lost";
  private static final Duration BACKFILL = Duration.ofDays(400);

  /** Each record gets a segment of its own in the mirror. */
  private static final String VALUE = "v".repeat(600_000);

  @TempDir Path dir;
  private LinkedNode source;
  private LinkedNode mirror;

  @BeforeEach
  void start() throws Exception {
    // The source's next retention check is always still to come.
    Map<String, String> noChecks =
        Map.of(
            "log.retention.check.interval.ms", "3600000", "log.initial.task.delay.ms", "3600000");
    source = new LinkedNode(dir.resolve("source"), noChecks);
    mirror =
        new LinkedNode(
            dir.resolve("mirror"),
            Map.of(
                "log.retention.check.interval.ms",
                "100",
                "log.initial.task.delay.ms",
                "0",
                "log.segment.bytes",
                "1048576"));
  }

  @AfterEach
  void stop() throws Exception {
    mirror.close();
    source.close();
  }

  /** Creates a topic at the source, with one batch for each age. */
  private void create(String topic, Map<String, String> configs, Duration... ages)
      throws Exception {
    source.create(topic, configs);
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", source.servers),
            new StringSerializer(),
            new StringSerializer())) {
      for (Duration age : ages) {
        long timestampMs = System.currentTimeMillis() - age.toMillis();
        producer.send(new ProducerRecord<>(topic, 0, timestampMs, "k", VALUE)).get();
      }
    }
  }

  private void link() throws Exception {
    mirror.link(source);
    mirror.awaitCaughtUp();
    mirror.run("link alter l --sync-interval 1h").requireSuccess();
  }

  /** A mirror rejects DeleteRecords, so a size limit that the source lacks stands in for a loss. */
  private void deleteAtMirror(String topic, int keptBytes) throws Exception {
    var limit = TopicSync.setting(Map.of("retention.bytes", "" + keptBytes));
    var start = Map.of(new TopicPartition(topic, 0), OffsetSpec.earliest());
    Await.until(
        "the deletion",
        () -> {
          // A sync that is under way may undo it.
          mirror
              .admin
              .incrementalAlterConfigs(Map.of(TopicFacts.resource(topic), limit))
              .all()
              .get();
          return mirror.admin.listOffsets(start).all().get().values().iterator().next().offset()
              > 0;
        });
  }

  @Test
  void recordsWithinTheirRetentionStopAPromotionBeforeTheFence() throws Exception {
    create("backfill", Map.of(), BACKFILL);
    create("current", Map.of(), Duration.ZERO, Duration.ZERO);
    create("forever", Map.of("retention.ms", "-1"), BACKFILL, BACKFILL);
    link();
    deleteAtMirror("backfill", 0);
    deleteAtMirror("current", 1);
    deleteAtMirror("forever", 1);

    for (String topic : List.of("backfill", "current", "forever")) {
      mirror
          .run("link promote l " + topic, source)
          .requireRejected(ExitCodes.FAILURE, topic + "-0 has deleted records");
    }
    source.produce("current", "not fenced").requireSuccess();

    source
        .admin
        .deleteRecords(Map.of(new TopicPartition("current", 0), RecordsToDelete.beforeOffset(1)))
        .all()
        .get();
    assertThat(mirror.run("link promote l current", source).requireSuccess().out())
        .contains(NO_LOSS);
    for (String again : List.of(" --allow-deleted-records", "")) {
      assertThat(mirror.run("link promote l forever" + again, source).requireSuccess().out())
          .contains("forever-0 has deleted records")
          .doesNotContain(NO_LOSS);
    }

    source.link(mirror);
    assertThat(source.run("link reverse l forever --dry-run", mirror).requireSuccess().out())
        .contains("has deleted the start of forever-0")
        .doesNotContain("No record is lost");
  }

  @Test
  void aMirrorThatAppliesRetentionBeforeItsSourceLosesNothing() throws Exception {
    create("age", Map.of("tidemark.retention.time", "record"), BACKFILL, Duration.ZERO);
    create("size", Map.of("retention.bytes", "1"), Duration.ZERO, Duration.ZERO);
    // The source knows only when the second record arrived.
    create("step", Map.of("retention.ms", "3600000"), Duration.ofHours(2), Duration.ZERO);
    link();
    for (String topic : List.of("age", "size", "step")) {
      deleteAtMirror(topic, 1);
    }

    assertThat(mirror.run("link promote l", source).requireSuccess().out()).contains(NO_LOSS);
  }

  @Test
  void aBackfillOfUnknownArrivalIsReportedAndStopsNothing() throws Exception {
    // With such segments, all records share one arrival time.
    create("t", Map.of("segment.ms", "" + Duration.ofDays(300).toMillis()), BACKFILL, BACKFILL);
    link();
    deleteAtMirror("t", 1);

    assertThat(mirror.run("link promote l", source).requireSuccess().out())
        .contains("t-0 has deleted records", "may be")
        .doesNotContain(NO_LOSS);
  }
}

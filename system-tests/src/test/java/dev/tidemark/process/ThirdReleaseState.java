package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * The state that release 0.2.0 can store and earlier ones cannot: a journal, purged tombstones, a
 * share group, a mirror and a promoted topic.
 *
 * @param bootstrap the address of the cluster
 * @param source the address of the cluster that it follows
 */
record ThirdReleaseState(String bootstrap, String source) {
  static final String MIRROR = "mirrored";

  private static final String PROMOTED = "promoted";
  private static final String JOURNALED = "journaled";
  private static final String LAST_JOURNALED = "last batch";
  private static final String PURGED = "purged";
  private static final String JOBS = "jobs";
  private static final String GROUP = "workers";
  private static final String LINK = "east";

  static String config(Path linkFiles) {
    return """
    tidemark.journal.bytes=4194304
    share.coordinator.state.topic.num.partitions=1
    log.cleaner.backoff.ms=100
    tidemark.link.config.dir=%s
    """
        .formatted(linkFiles);
  }

  static void writeLinkFile(Path linkFiles, String source) throws IOException {
    Files.writeString(linkFiles.resolve(LINK + ".properties"), "bootstrap.servers=" + source);
  }

  /** The commands come from the release too, since they decide what a link stores. */
  void write(Installation release, Admin admin, List<Path> logDirs) throws Exception {
    Map<String, String> purging =
        Map.of(
            "cleanup.policy",
            "compact",
            "delete.retention.ms",
            "0",
            "min.cleanable.dirty.ratio",
            "0",
            "segment.ms",
            "1");
    admin
        .createTopics(
            List.of(
                new NewTopic(JOURNALED, 1, (short) 3).configs(Map.of("flush.messages", "1")),
                new NewTopic(PURGED, 1, (short) 3).configs(purging),
                new NewTopic(JOBS, 1, (short) 3)))
        .all()
        .get();
    send(bootstrap, PURGED, "kept", "value");
    purgeAKey(logDirs);

    send(bootstrap, JOBS, "key", "done", "released", "done too");
    run(release, "group reset-offsets %s --share --topic %s --to earliest".formatted(GROUP, JOBS));
    assertThat(work("done too")).containsExactly("done#1", "released#1", "done too#1");

    send(source, MIRROR, "key", "copied");
    send(source, PROMOTED, "key", "copied");
    String atSource = " --source-bootstrap-server " + source;
    run(release, "link create " + LINK + " --topics .*" + atSource);
    Await.until(
        "the mirrors",
        () -> admin.listTopics().names().get().containsAll(List.of(MIRROR, PROMOTED)));
    assertThat(read(MIRROR, 1)).containsExactly("copied");
    run(release, "link promote " + LINK + " " + PROMOTED + atSource);
    send(bootstrap, PROMOTED, "key", "own");
  }

  /**
   * Writes until all journals, which are created in the background, take the batches. Call shortly
   * before a kill, since the segment is synced after 30 s.
   */
  static void fillJournal(String bootstrap, List<Path> logDirs) throws Exception {
    for (Path logDir : logDirs) {
      Await.until(
          "a journal in " + logDir,
          () -> {
            send(bootstrap, JOURNALED, "key", "early batch");
            return isInJournal(logDir, "early batch");
          });
    }
    send(bootstrap, JOURNALED, "key", LAST_JOURNALED);
  }

  private static boolean isInJournal(Path logDir, String value) throws IOException {
    try (var journals = Files.newDirectoryStream(logDir, "tidemark-journal.?")) {
      for (Path journal : journals) {
        if (Files.readString(journal, StandardCharsets.ISO_8859_1).contains(value)) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Checks the files of a node that has not started yet. After a kill it also tears the last
   * journaled batch, as a power loss would, so that only a replay of the journal can serve it.
   */
  static void checkAndTearFiles(Path logDir, boolean killed) throws IOException {
    assertThat(purgedOffset(logDir)).as("the end of the purged tombstone").isEqualTo(3);
    assertThat(isInJournal(logDir, LAST_JOURNALED))
        .as("the last batch is in the journal")
        .isEqualTo(killed);
    if (killed) {
      Path segment = logDir.resolve(JOURNALED + "-0/00000000000000000000.log");
      try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        file.truncate(file.size() - 10);
      }
    }
  }

  /** Each writable topic must have received the record "new" since the upgrade. */
  void assertInEffect(List<Path> logDirs) throws Exception {
    assertThat(work("new")).containsExactly("released#2", "new#1");

    assertThat(read(PROMOTED, 3)).containsExactly("copied", "own", "new");
    assertThatThrownBy(() -> send(source, PROMOTED, "key", "fenced"))
        .hasCauseInstanceOf(PolicyViolationException.class);
    assertThatThrownBy(() -> send(bootstrap, MIRROR, "key", "local"))
        .hasCauseInstanceOf(PolicyViolationException.class);
    send(source, MIRROR, "key", "later");
    assertThat(read(MIRROR, 2)).containsExactly("copied", "later");

    for (Path logDir : logDirs) {
      assertThat(purgedOffset(logDir)).isEqualTo(3);
    }
    purgeAKey(logDirs);
    assertThat(read(PURGED, 2)).containsExactly("value", "filler");
  }

  /** Writes and deletes a key, and waits until no replica has its tombstone. */
  private void purgeAKey(List<Path> logDirs) throws Exception {
    long tombstone = send(bootstrap, PURGED, "gone", "deleted", null);
    for (Path logDir : logDirs) {
      Await.until(
          "the purge in " + logDir,
          () -> {
            if (purgedOffset(logDir) > tombstone) {
              return true;
            }
            // The cleaner passes only over sealed segments, and only if one is new.
            send(bootstrap, PURGED, UUID.randomUUID().toString(), "filler");
            return false;
          });
    }
  }

  private static long purgedOffset(Path logDir) throws IOException {
    return ManifestFile.read(new FileDirectory(logDir.resolve(PURGED + "-0"))).purged().endOffset();
  }

  /** Takes jobs up to {@code last}, and returns them with their delivery counts. */
  private List<String> work(String last) throws Exception {
    List<String> jobs = new ArrayList<>();
    try (var consumer =
        new KafkaShareConsumer<>(
            Map.of(
                "bootstrap.servers",
                bootstrap,
                "group.id",
                GROUP,
                "share.acknowledgement.mode",
                "explicit"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(JOBS));
      Await.until(
          "the job " + last,
          () -> {
            for (var record : consumer.poll(Duration.ofMillis(100))) {
              String job = record.value() + "#" + record.deliveryCount().orElseThrow();
              jobs.add(job);
              consumer.acknowledge(
                  record,
                  job.equals("released#1") ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
            }
            return jobs.contains(last + "#1");
          });
      assertThat(consumer.commitSync().values()).containsExactly(Optional.empty());
    }
    return jobs;
  }

  private List<String> read(String topic, int count) {
    return read(bootstrap, topic, count);
  }

  static List<String> read(String bootstrap, String topic, int count) {
    String line =
        "consume %s --from-beginning --max-messages %d --timeout-ms 60000".formatted(topic, count);
    return CommandUnderTest.against(bootstrap, "", line).requireSuccess().out().lines().toList();
  }

  /** Writes one batch per value, and returns the last offset. */
  private static long send(String cluster, String topic, String key, @Nullable String... values)
      throws Exception {
    long offset = -1;
    try (var producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster), new StringSerializer(), new StringSerializer())) {
      for (String value : values) {
        offset = producer.send(new ProducerRecord<>(topic, key, value)).get().offset();
      }
    }
    return offset;
  }

  private void run(Installation release, String line) throws Exception {
    String[] words = (line + " --bootstrap-server " + bootstrap).split(" ");
    Ran ran = Ran.of(release.command(Map.of(), words), "");
    assertThat(ran.exitCode()).as("%s: %s", line, ran).isZero();
  }
}

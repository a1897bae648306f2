package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A queue of Kafka's share consumers on three real nodes, through kills of leaders, share
 * coordinators and workers.
 */
@Tag("slow")
@Tag("transactions")
class QueueFailoverIT {
  private static final int KILLS = Integer.getInteger("tidemark.faults.runs", 3);
  private static final int JOBS_PER_STEP = 300;
  private static final String GROUP = "workers";
  private static final Logger CLIENTS = Logger.getLogger("org.apache.kafka");

  /** What the workers have printed; see {@link QueueWorker}. */
  private final Map<String, Long> acceptedAtMs = new ConcurrentHashMap<>();

  private final Map<String, Long> lastPollAtMs = new ConcurrentHashMap<>();
  private final Set<String> decidedToAccept = ConcurrentHashMap.newKeySet();
  private final Set<String> written = ConcurrentHashMap.newKeySet();
  private final Set<String> deadLetters = new HashSet<>();
  private final ArrayDeque<Process> workers = new ArrayDeque<>();
  private NodeCluster cluster;
  private KafkaProducer<String, String> producer;
  private int jobs;

  @Test
  void everyJobIsAcceptedOrDeadLetteredAndNoAcceptedOneReturns() throws Exception {
    CLIENTS.setLevel(Level.OFF);
    try (NodeCluster started =
            NodeCluster.start(
                3,
                "share.coordinator.state.topic.num.partitions=1\noffsets.topic.num.partitions=1\ngroup.share.min.record.lock.duration.ms=1000\ngroup.share.min.heartbeat.interval.ms=500\ngroup.share.heartbeat.interval.ms=500\ngroup.share.min.session.timeout.ms=6000\ngroup.share.session.timeout.ms=6000\n");
        var writer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", started.bootstrap()),
                new StringSerializer(),
                new StringSerializer());
        var letters =
            new KafkaConsumer<>(
                Map.of("bootstrap.servers", started.bootstrap(), "auto.offset.reset", "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
      cluster = started;
      producer = writer;
      createQueue();
      letters.assign(List.of(new TopicPartition("dlq.jobs", 0)));
      startWorker();
      startWorker();
      awaitProgress();
      for (int kill = 0; kill < KILLS; kill++) {
        kill(kill);
      }
      producer.flush();
      Await.until(
          "all jobs to be accepted or dead-lettered",
          () -> {
            letters.poll(Duration.ofMillis(100)).forEach(letter -> deadLetters.add(letter.value()));
            return written.stream()
                    .allMatch(job -> decidedToAccept.contains(job) || deadLetters.contains(job))
                && lag() == 0;
          });
    } finally {
      workers.forEach(Process::destroyForcibly);
      CLIENTS.setLevel(null);
    }
    assertThat(written).hasSize(jobs);
    assertThat(deadLetters).containsAll(written.stream().filter(QueueWorker::isBad).toList());
    assertThat(acceptedAtMs)
        .hasSizeGreaterThan(jobs / 2)
        .allSatisfy((job, atMs) ->
            assertThat(lastPollAtMs.get(job))
                .as("the last delivery of " + job)
                .isLessThanOrEqualTo(atMs));
    System.out.printf("%d kills, %d jobs, %d dead letters%n", KILLS, jobs, deadLetters.size());
  }

  private void createQueue() throws Exception {
    cluster.awaitBrokers();
    cluster
        .admin()
        .createTopics(
            List.of(
                new NewTopic("jobs", 3, (short) 3),
                new NewTopic("dlq.jobs", 1, (short) 3)
                    .configs(Map.of("errors.deadletterqueue.group.enable", "true"))))
        .all()
        .get();
    var configs =
        Map.of(
            "share.auto.offset.reset",
            "earliest",
            "share.record.lock.duration.ms",
            "3000",
            "share.delivery.count.limit",
            "3",
            "errors.deadletterqueue.topic.name",
            "dlq.jobs",
            "errors.deadletterqueue.copy.record.enable",
            "true");
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.GROUP, GROUP),
                configs.entrySet().stream()
                    .map(one ->
                        new AlterConfigOp(
                            new ConfigEntry(one.getKey(), one.getValue()),
                            AlterConfigOp.OpType.SET))
                    .toList()))
        .all()
        .get();
    cluster.awaitMetadata();
  }

  /** Kills a share coordinator, a worker or a leader, while jobs are in flight. */
  private void kill(int number) throws Exception {
    String topic = number % 3 == 0 ? Topic.SHARE_GROUP_STATE_TOPIC_NAME : "jobs";
    NodeUnderTest victim = cluster.node(cluster.describe(topic).partitions().get(0).leader().id());
    int before = decidedToAccept.size();
    send();
    Await.until("a job in flight", () -> decidedToAccept.size() > before);
    if (number % 3 == 1) {
      workers.remove().destroyForcibly().waitFor();
      startWorker();
      awaitProgress();
      return;
    }
    victim.kill();
    awaitProgress();
    victim.start();
    victim.awaitReady();
    for (String name :
        List.of(
            "jobs",
            "dlq.jobs",
            Topic.SHARE_GROUP_STATE_TOPIC_NAME,
            Topic.GROUP_METADATA_TOPIC_NAME)) {
      cluster.awaitInSync(name);
    }
  }

  private void send() {
    for (int i = 0; i < JOBS_PER_STEP; i++) {
      String job = String.valueOf(jobs++);
      var _ =
          producer.send(
              new ProducerRecord<>("jobs", i % 3, null, job),
              (metadata, failure) -> {
                if (failure == null) {
                  written.add(job);
                }
              });
    }
  }

  private void awaitProgress() throws Exception {
    int before = acceptedAtMs.size();
    send();
    Await.until("accepted jobs", () -> acceptedAtMs.size() > before + JOBS_PER_STEP / 3);
  }

  private long lag() throws Exception {
    return cluster
        .admin()
        .listShareGroupOffsets(Map.of(GROUP, new ListShareGroupOffsetsSpec()))
        .partitionsToOffsetInfo(GROUP)
        .get()
        .values()
        .stream()
        .mapToLong(one -> one == null ? 1 : one.lag().orElse(1L))
        .sum();
  }

  private void startWorker() throws IOException {
    Process worker =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                QueueWorker.class.getName(),
                cluster.bootstrap(),
                GROUP)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    workers.add(worker);
    Thread reader =
        new Thread(() -> {
          try (BufferedReader lines = worker.inputReader(UTF_8)) {
            lines
                .lines()
                .map(line -> line.split(" ", -1))
                .filter(words -> words.length == 4)
                .forEach(this::onReport);
          } catch (IOException | UncheckedIOException e) {
            // The worker was killed.
          }
        });
    reader.setDaemon(true);
    reader.start();
  }

  private void onReport(String[] words) {
    long atMs = Long.parseLong(words[2]);
    switch (words[0]) {
      case "polled" -> lastPollAtMs.merge(words[1], atMs, Math::max);
      case "accepting" -> decidedToAccept.add(words[1]);
      default -> acceptedAtMs.merge(words[1], atMs, Math::min);
    }
  }
}

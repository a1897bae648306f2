package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.env.ObjectStore;
import dev.tidemark.server.s3.SeaweedFs;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Ran;
import dev.tidemark.transactions.CountingStreams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kafka Connect and an exactly-once Streams count run through backups to a bucket, while their
 * topics are compacted and purged and leaders are killed. On a restore of each generation, both
 * must carry on as after a crash.
 */
@Tag("slow")
@Tag("backups")
class RestoredApplicationsIT {
  private static final int PARTITIONS = 3;
  private static final int MAX_TRIES = 3;
  private static final String PREFIX = "applications";
  private static final String LINES = "lines";
  private static final String EVENTS = "events";
  private static final String COUNTS = "counts";
  private static final String STORE = COUNTS + "-KSTREAM-AGGREGATE-STATE-STORE-0000000002";
  private static final String REPARTITION = STORE + "-repartition";
  private static final String CHANGELOG = STORE + "-changelog";
  private static final String[] FLAWS = {"not one instant", "incomplete"};

  private static final List<String> COMPACTED =
      List.of(
          FileSource.POSITIONS,
          CHANGELOG,
          Topic.GROUP_METADATA_TOPIC_NAME,
          Topic.TRANSACTION_STATE_TOPIC_NAME);

  /** Each round kills the leader of the next one's first partition. */
  private static final List<String> VICTIMS =
      List.of(
          REPARTITION,
          FileSource.POSITIONS,
          Topic.TRANSACTION_STATE_TOPIC_NAME,
          LINES,
          Topic.GROUP_METADATA_TOPIC_NAME);

  private static final int BACKUPS = Integer.getInteger("tidemark.backups", VICTIMS.size());

  private static final String CONFIG =
      """
      group.initial.rebalance.delay.ms=0
      offsets.topic.num.partitions=2
      transaction.state.log.num.partitions=2
      log.cleaner.backoff.ms=100
      log.cleaner.min.cleanable.ratio=0.01
      """;

  @TempDir Path dir;
  private Path file;
  private SeaweedFs bucket;
  private String target;

  @BeforeEach
  void startBucket() throws Exception {
    bucket = SeaweedFs.start(dir.resolve("bucket"));
    target = bucket.url(PREFIX);
  }

  @AfterEach
  void stopBucket() {
    if (bucket != null) {
      bucket.close();
    }
  }

  @Test
  @Timeout(value = 14, unit = TimeUnit.MINUTES)
  void afterEachRestoreConnectMissesNoLineAndTheCountIsExact() throws Exception {
    file = Files.createFile(dir.resolve("source.txt"));

    List<Integer> eventsBefore = backUpUnderLoad();

    String verified = tidemark("backup", "--verify", target).requireSuccess().out();
    assertThat(verified).doesNotContain(FLAWS);
    assertThat(verified.lines().filter(line -> line.startsWith("Intact"))).hasSize(BACKUPS);
    for (int generation = 1; generation <= BACKUPS; generation++) {
      restoreAndResume(generation, eventsBefore.get(generation - 1));
    }
  }

  private Ran tidemark(String... words) throws Exception {
    Ran ran = Ran.of(Installation.get().command(bucket.environment(), words), "");
    System.out.print(ran.out() + ran.err());
    return ran;
  }

  private CountingStreams count(NodeCluster cluster) throws Exception {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers", cluster.bootstrap(),
            "replication.factor", cluster.nodes().size(),
            "repartition.purge.interval.ms", 200);
    return new CountingStreams(configs, EVENTS, COUNTS, Files.createTempDirectory(dir, "state"));
  }

  /** Returns how many events were acknowledged before each backup. */
  private List<Integer> backUpUnderLoad() throws Exception {
    List<Integer> eventsBefore = new ArrayList<>();
    try (NodeCluster cluster = NodeCluster.start(3, CONFIG)) {
      var topics =
          Stream.of(LINES, EVENTS, COUNTS).map(name -> new NewTopic(name, PARTITIONS, (short) 3));
      cluster.admin().createTopics(topics.toList()).all().get();
      try (var input = new ApplicationInput(file, cluster.bootstrap(), EVENTS);
          CountingStreams streams = count(cluster);
          var connect = new FileSource(cluster.bootstrap())) {
        connect.follow(file, LINES);
        awaitProgress(cluster, streams);
        compactOften(cluster);
        for (int round = 0; round < BACKUPS; round++) {
          eventsBefore.add(input.acknowledged());
          backUpAndKill(cluster, round);
          awaitProgress(cluster, streams);
        }
      }
    }
    return eventsBefore;
  }

  private static void compactOften(NodeCluster cluster) throws Exception {
    for (String topic : COMPACTED) {
      CommandUnderTest.against(
              cluster.bootstrap(), "", "config set --topic " + topic + " segment.ms=1000")
          .requireSuccess();
    }
    for (String topic : COMPACTED) {
      cluster.await(
          "a compaction of " + topic, () -> cluster.logs().contains("Compacted " + topic));
    }
  }

  /** Waits until Connect has stored a position, and Streams has purged what it has counted. */
  private static void awaitProgress(NodeCluster cluster, CountingStreams streams) throws Exception {
    Map<String, OffsetSpec> signs =
        Map.of(FileSource.POSITIONS, OffsetSpec.latest(), REPARTITION, OffsetSpec.earliest());
    Map<String, Long> first = new HashMap<>();
    for (var sign : signs.entrySet()) {
      var partition = new TopicPartition(sign.getKey(), 0);
      Await.until(
          "progress in " + partition,
          () -> {
            streams.requireRunning();
            var offsets = cluster.admin().listOffsets(Map.of(partition, sign.getValue()));
            long offset = offsets.partitionResult(partition).get().offset();
            return offset > first.computeIfAbsent(sign.getKey(), any -> offset);
          });
    }
  }

  /**
   * The kill comes once the run has locked the bucket, and a few more lines later in each round, so
   * that it meets different phases of the run. The node returns while the run goes on.
   */
  private void backUpAndKill(NodeCluster cluster, int round) throws Exception {
    String topic = VICTIMS.get(round % VICTIMS.size());
    NodeUnderTest victim = cluster.node(cluster.describe(topic).partitions().get(0).leader().id());
    AtomicBoolean hasEnded = new AtomicBoolean();
    Callable<Boolean> kill =
        () -> {
          try (ObjectStore objects = bucket.open(PREFIX)) {
            Await.until("the backup's lock", () -> hasEnded.get() || isLocked(objects));
          }
          long killAtLines = lineCount() + 8L * round;
          Await.until("the time for a kill", () -> lineCount() >= killAtLines);
          System.out.printf(
              "Killing node %d, which leads %s-0, %s the backup.%n",
              victim.id(), topic, hasEnded.get() ? "after" : "during");
          victim.kill();
          cluster.startNodes(List.of(victim));
          return true;
        };
    Callable<Boolean> backup =
        () -> {
          try {
            return backUp(cluster);
          } finally {
            hasEnded.set(true);
          }
        };
    Together.call(List.of(kill, backup));
    cluster.awaitAllInSync();
  }

  private static boolean isLocked(ObjectStore objects) throws IOException {
    List<ObjectStore.Entry> locks = new ArrayList<>();
    objects.list("locks/", locks::add);
    return !locks.isEmpty();
  }

  private long lineCount() throws Exception {
    return Files.readAllLines(file).size();
  }

  /** A run that fails may be repeated, as long as it has added no generation. */
  private boolean backUp(NodeCluster cluster) throws Exception {
    for (int tries = 1; ; tries++) {
      Ran ran =
          tidemark("backup", "--to", target, "--keep", "" + BACKUPS, "-b", cluster.bootstrap());
      assertThat(ran.out() + ran.err()).doesNotContain(FLAWS);
      if (ran.exitCode() == 0 || ran.out().contains("Saved") || tries == MAX_TRIES) {
        ran.requireSuccess();
        return true;
      }
    }
  }

  private void restoreAndResume(int generation, int eventsBefore) throws Exception {
    try (NodeCluster cluster = NodeCluster.start(1, CONFIG)) {
      String servers = cluster.bootstrap();
      tidemark("restore", "--from", target, "--generation", "" + generation, "-b", servers)
          .requireSuccess();
      try (var events = new TopicReader(servers, EVENTS);
          var lines = new TopicReader(servers, LINES);
          var counts = new TopicReader(servers, COUNTS)) {
        assertThat(events.toEnd().size())
            .as("restored events")
            .isGreaterThanOrEqualTo(eventsBefore);
        List<String> lastKeys = writeLastEvents(servers);
        try (CountingStreams streams = count(cluster)) {
          FileSource connect = new FileSource(servers);
          try (connect) {
            requireAllLines(generation, lines);
          }
          requireExactCounts(generation, events, counts, lastKeys);
          streams.requireRunning();
        }
      }
    }
  }

  private void requireAllLines(int generation, TopicReader lines) throws Exception {
    Set<String> missing = new LinkedHashSet<>(Files.readAllLines(file));
    try {
      lines.until(
          "all lines",
          all -> {
            all.forEach(one -> missing.remove(one.value()));
            return missing.isEmpty();
          });
    } catch (AssertionError e) {
      throw new AssertionError(
          "After restoring generation %d, Connect has missed %d lines, from line %s on"
              .formatted(generation, missing.size(), missing.iterator().next()),
          e);
    }
  }

  /**
   * Ends each path from a partition of the input through one of the repartition topic with an
   * event. Once those are counted, so are all before them, also those that are counted twice.
   */
  private static List<String> writeLastEvents(String servers) throws Exception {
    Map<Integer, String> keys = new TreeMap<>();
    for (int i = 0; keys.size() < PARTITIONS; i++) {
      String key = "last" + i;
      keys.put(Utils.toPositive(Utils.murmur2(key.getBytes(UTF_8))) % PARTITIONS, key);
    }
    try (var producer = ApplicationInput.producer(servers)) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        for (String key : keys.values()) {
          producer.send(new ProducerRecord<>(EVENTS, partition, key, "")).get();
        }
      }
    }
    return List.copyOf(keys.values());
  }

  /** Each key's updates must be 1, 2 and so on, up to its number of events. */
  private static void requireExactCounts(
      int generation, TopicReader events, TopicReader counts, List<String> lastKeys)
      throws Exception {
    List<String> lastUpdates = lastKeys.stream().map(key -> key + "=" + PARTITIONS).toList();
    Map<String, Integer> counted = new TreeMap<>();
    for (var update :
        counts.until(
            "the last counts after restoring generation " + generation,
            all -> all.stream().map(ConsumerRecord::value).toList().containsAll(lastUpdates))) {
      assertThat(update.value())
          .as(
              "generation %d, offset %d of %s-%d",
              generation, update.offset(), COUNTS, update.partition())
          .isEqualTo(update.key() + "=" + counted.merge(update.key(), 1, Integer::sum));
    }
    Map<String, Integer> expected = new TreeMap<>();
    events.toEnd().forEach(event -> expected.merge(event.key(), 1, Integer::sum));
    assertThat(counted)
        .as("the counts after restoring generation " + generation)
        .isEqualTo(expected);
  }
}

package dev.tidemark.sim;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.sim.check.ReadChecks;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.load.DrawnConsumer;
import dev.tidemark.sim.load.DrawnProducer;
import dev.tidemark.sim.load.InvalidBatches;
import dev.tidemark.sim.load.LevelReader;
import dev.tidemark.sim.load.TopicChanges;
import dev.tidemark.sim.load.TopicChanges.Change;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * Topics whose cleanup policies and other configs are drawn from the seed, with limits small enough
 * to be reached within a run. They are checked only against the model of the committed log, so any
 * combination of configs can be drawn.
 */
final class DrawnTopics {
  static final int REPLICAS = 3;

  static final List<String> NAMES = List.of("buoys", "kelp");
  private static final List<String> POLICIES =
      List.of("compact", "compact", "delete", "compact,delete");
  private static final List<String> CODECS =
      List.of("producer", "producer", "uncompressed", "lz4", "snappy", "zstd");
  private static final int PERCENT_EACH = 45;
  private static final int PERCENT_COMPRESSED = 30;
  private static final int PERCENT_BOUNDED = 15;
  private static final int PERCENT_INVALID = 30;
  private static final int PERCENT_ALTERED = 35;
  private static final int PERCENT_COMPACTED_OFFSETS = 35;
  private static final int PERCENT_BACKFILLED = 60;
  private static final int PERCENT_BY_TIMESTAMPS = 25;
  private static final int MAX_PARTITIONS = 2;
  private static final int MAX_DELETE_RETENTION_MS = 5_000;
  private static final int MAX_RETENTION_MS = 60_000;
  private static final int MAX_RETENTION_BYTES = 10_000;
  private static final int MAX_STALENESS_MS = 3_000;

  private record Topic(
      String name,
      int partitions,
      boolean isCompressed,
      boolean isAltered,
      boolean isBackfilled,
      Map<String, String> configs) {}

  private final SimulatedCluster cluster;
  private final List<Topic> topics = new ArrayList<>();
  private final List<DrawnProducer> producers = new ArrayList<>();
  private final List<TopicChanges> admins = new ArrayList<>();
  private final boolean compactsOffsets;

  DrawnTopics(SimulatedCluster cluster, Coverage coverage, boolean hasDefaults) {
    this.cluster = cluster;
    this.compactsOffsets =
        coverage.addIf(
            Feature.COMPACTED_OFFSETS,
            !hasDefaults && cluster.randomness("offsets").chance(PERCENT_COMPACTED_OFFSETS));
    for (String name : NAMES) {
      SeededRandomness randomness = cluster.randomness(name);
      if (randomness.chance(PERCENT_EACH)) {
        topics.add(draw(name, randomness, coverage));
      }
    }
  }

  private static Topic draw(String name, SeededRandomness randomness, Coverage coverage) {
    Map<String, String> configs = new TreeMap<>();
    String policy = POLICIES.get(randomness.nextInt(POLICIES.size()));
    configs.put("cleanup.policy", policy);
    configs.put("internal.segment.bytes", "1024");
    boolean isAltered =
        coverage.addIf(Feature.ALTERED_TOPICS, randomness.fork("altered").chance(PERCENT_ALTERED));
    if (coverage.addIf(Feature.TOMBSTONES, isAltered || policy.contains("compact"))) {
      configs.put("min.cleanable.dirty.ratio", "0.1");
      configs.put(
          "delete.retention.ms", String.valueOf(randomness.nextInt(MAX_DELETE_RETENTION_MS)));
    }
    if (coverage.addIf(Feature.RETENTION, policy.contains("delete"))) {
      if (randomness.chance(50)) {
        configs.put("retention.ms", String.valueOf(randomness.nextInt(MAX_RETENTION_MS)));
      } else {
        configs.put("retention.bytes", String.valueOf(randomness.nextInt(MAX_RETENTION_BYTES)));
      }
    }
    boolean isCompressed =
        coverage.addIf(Feature.COMPRESSION, randomness.chance(PERCENT_COMPRESSED));
    if (isCompressed) {
      configs.put("compression.type", CODECS.get(randomness.nextInt(CODECS.size())));
    }
    if (coverage.addIf(Feature.QUORUM_COMMIT, randomness.chance(Simulation.PERCENT_QUORUM))) {
      configs.put(CommitConfig.SLACK, "1");
    }
    if (coverage.addIf(Feature.BOUNDED_READS, randomness.chance(PERCENT_BOUNDED))) {
      configs.put(
          ReadConfig.MAX_STALENESS_MS, String.valueOf(randomness.nextInt(MAX_STALENESS_MS)));
    }
    if (coverage.addIf(
        Feature.INVALID_BATCHES, randomness.fork("invalid").chance(PERCENT_INVALID))) {
      configs.putAll(InvalidBatches.LIMITS);
    }
    SeededRandomness times = randomness.fork("times");
    boolean isBackfilled = times.chance(PERCENT_BACKFILLED);
    if (times.chance(PERCENT_BY_TIMESTAMPS)) {
      configs.put(LogConfig.RETENTION_TIME, LogConfig.BY_RECORD);
    }
    return new Topic(
        name,
        1 + randomness.nextInt(MAX_PARTITIONS),
        isCompressed,
        isAltered,
        isBackfilled,
        configs);
  }

  /** Additions to the nodes' {@code server.properties}. */
  Map<String, String> nodeConfigs() {
    return topics.isEmpty() && !compactsOffsets
        ? Map.of()
        : Map.of("log.cleaner.backoff.ms", "1000", "log.retention.check.interval.ms", "1000");
  }

  /** Returns a topic that is compacted, without retention, compression or later changes. */
  Optional<String> plainlyCompacted() {
    return topics.stream()
        .filter(one -> !one.isCompressed && !one.isAltered)
        .filter(one -> "compact".equals(one.configs.get("cleanup.policy")))
        .map(Topic::name)
        .findFirst();
  }

  /** Creates {@code __consumer_offsets} if its configs are drawn. Call before a group starts. */
  void createOffsetsTopic() {
    if (compactsOffsets) {
      String name = GROUP_METADATA_TOPIC_NAME;
      cluster.requireTopic(
          name,
          1,
          REPLICAS,
          Map.of(
              "cleanup.policy", "compact",
              "internal.segment.bytes", "2000",
              "min.cleanable.dirty.ratio", "0.1",
              "delete.retention.ms", "2000"));
      admins.add(new TopicChanges(cluster, name, List.of(0), List.of(Change.REASSIGN)));
    }
  }

  /** Creates the topics and starts their clients. */
  void start(
      Violations violations,
      ReadChecks reads,
      RequiredService service,
      boolean hasShortLivedProducers) {
    for (Topic topic : topics) {
      if (hasShortLivedProducers) {
        topic.configs.put(
            "message.timestamp.type", "CreateTime"); // so that brokers see producers as idle
      }
      cluster.requireTopic(topic.name, topic.partitions, REPLICAS, topic.configs);
      var options =
          new DrawnProducer.Options(
              topic.isCompressed,
              topic.configs.keySet().containsAll(InvalidBatches.LIMITS.keySet()),
              hasShortLivedProducers,
              topic.isBackfilled);
      var producer = new DrawnProducer(cluster, topic.name, topic.partitions, options, violations);
      producers.add(producer);
      service.requireReads(topic.name);
      for (int i = 0; i < topic.partitions; i++) {
        TopicPartition partition = new TopicPartition(topic.name, i);
        service.require(
            "a write to " + partition,
            () -> producer.acknowledged(partition.partition()),
            () -> List.of(partition));
      }
      new DrawnConsumer(cluster, topic.name, topic.partitions);
      new LevelReader(cluster, topic.name, topic.partitions, reads);
      if (topic.isAltered) {
        List<Integer> partitions = IntStream.range(0, topic.partitions).boxed().toList();
        admins.add(new TopicChanges(cluster, topic.name, partitions, List.of(Change.values())));
      }
    }
  }

  void quiesce() {
    producers.forEach(DrawnProducer::quiesce);
    admins.forEach(TopicChanges::stop);
  }

  void finish() {
    producers.forEach(DrawnProducer::finish);
  }

  /** Whether every topic has accepted a series of writes since {@link #finish}. */
  boolean isWritten() {
    return producers.stream().allMatch(DrawnProducer::isFinished);
  }
}

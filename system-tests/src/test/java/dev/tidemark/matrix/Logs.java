package dev.tidemark.matrix;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.TopicReader;
import dev.tidemark.testing.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/** The logs of a cluster. Each of three leaders writes more than a segment to each. */
final class Logs implements AutoCloseable {
  private static final int OVERWRITTEN_KEYS = 5;
  private static final int TAIL_RECORDS = 20;

  private final Cluster cluster;
  private final Map<Log, LogWriter> writers = new EnumMap<>(Log.class);

  /** The cluster that {@link Log#MIRRORED} follows. */
  private @Nullable NodeCluster source;

  Logs(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Makes the logs that {@linkplain Log#existsInKafka exist in Kafka} too. */
  void makeCommon() throws Exception {
    List<Log> logs = List.of(Log.PLAIN, Log.COMPACTED, Log.TRANSACTIONAL, Log.TRUNCATED);
    for (Log log : logs) {
      create(log, cluster.admin(), cluster.bootstrap(), Cluster.NODES);
    }
    for (int leader : Cluster.NODES) {
      cluster.lead(leader, topics());
      append(Log.PLAIN, LogWriter.SEGMENT_RECORDS);
      append(Log.TRANSACTIONAL, LogWriter.SEGMENT_RECORDS);
      append(Log.TRUNCATED, LogWriter.SEGMENT_RECORDS);
      writer(Log.COMPACTED).appendWithoutIdempotence(keysToCompact(leader));
    }
    truncate();
    compact();
  }

  /** Adds the other logs. {@code backups} is an empty directory. */
  void makeOwn(TidemarkNodes nodes, Path backups) throws Exception {
    nodes.run("backup --to " + backups);
    restore(nodes, backups, Log.TRANSACTIONAL, Log.RESTORED);
    restore(nodes, backups, Log.COMPACTED, Log.RESTORED_COMPACTED);
    create(Log.TIERED, cluster.admin(), cluster.bootstrap(), Cluster.NODES);
    NodeCluster followed = NodeCluster.start(1);
    source = followed;
    create(Log.MIRRORED, followed.admin(), followed.bootstrap(), List.of(1));
    for (int leader : Cluster.NODES) {
      cluster.lead(leader, List.of(Log.TIERED.topic(), Log.RESTORED_COMPACTED.topic()));
      append(Log.TIERED, LogWriter.SEGMENT_RECORDS);
      append(Log.RESTORED_COMPACTED, TAIL_RECORDS);
      if (leader > 1) { // a mirror has the source's leader epochs, and a crash starts a new one
        followed.node(1).kill();
        followed.node(1).start();
        followed.node(1).awaitReady();
      }
      append(Log.MIRRORED, LogWriter.SEGMENT_RECORDS);
    }
    nodes.follow(followed.bootstrap(), Log.MIRRORED.topic());
    awaitOffset(Log.MIRRORED, OffsetSpec.latest(), writer(Log.MIRRORED).last().offset() + 1);
    awaitOffset(Log.TIERED, OffsetSpec.earliestLocal(), LogWriter.SEGMENT_RECORDS);
  }

  private void create(Log log, Admin admin, String servers, List<Integer> replicas)
      throws Exception {
    NewTopic topic = new NewTopic(log.topic(), Map.of(0, replicas)).configs(log.configs());
    admin.createTopics(List.of(topic)).all().get();
    writers.put(log, new LogWriter(servers, log.topic()));
  }

  private void append(Log log, int count) throws Exception {
    LogWriter writer = writer(log);
    if (log == Log.TRANSACTIONAL) {
      writer.appendInTransactions(writer.newKeys(count));
    } else {
      writer.append(writer.newKeys(count));
    }
  }

  /**
   * A few of the first leader's records stay, and none of the second's. The third overwrites the
   * keys once more, and then closes that segment.
   */
  private List<String> keysToCompact(int leader) {
    LogWriter writer = writer(Log.COMPACTED);
    int count = leader == 3 ? OVERWRITTEN_KEYS : LogWriter.SEGMENT_RECORDS;
    List<String> keys =
        new ArrayList<>(
            IntStream.range(0, count).mapToObj(at -> "old" + at % OVERWRITTEN_KEYS).toList());
    switch (leader) {
      case 1 -> keys.addAll(count / 3, writer.newKeys(OVERWRITTEN_KEYS));
      case 3 -> keys.addAll(writer.newKeys(LogWriter.SEGMENT_RECORDS));
      default -> {}
    }
    return keys;
  }

  private void truncate() throws Exception {
    long start = LogWriter.SEGMENT_RECORDS + 1;
    var before = Map.of(partition(Log.TRUNCATED), RecordsToDelete.beforeOffset(start));
    cluster.admin().deleteRecords(before).all().get();
    writer(Log.TRUNCATED).expectStartAt(start);
  }

  /** The policy changes only now, because a second cleaning would merge the small segments. */
  private void compact() throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, Log.COMPACTED.topic());
    var policy =
        new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
    cluster.admin().incrementalAlterConfigs(Map.of(topic, List.of(policy))).all().get();
    LogWriter writer = writer(Log.COMPACTED);
    writer.expectCompaction();
    for (int leader : Cluster.NODES) { // each replica is cleaned separately
      cluster.lead(leader, List.of(topic.name()));
      Await.until("compaction", () -> stored(cluster, topic.name()).equals(writer.expected(true)));
    }
  }

  private void restore(TidemarkNodes nodes, Path backups, Log from, Log to) {
    nodes.run("restore --from %s --topic %s --as %s".formatted(backups, from.topic(), to.topic()));
    writers.put(to, writer(from).restoredAs(to.topic()));
  }

  private void awaitOffset(Log log, OffsetSpec spec, long least) throws Exception {
    Await.until(
        "offset %d of %s".formatted(least, log.topic()),
        () -> {
          var offsets = cluster.admin().listOffsets(Map.of(partition(log), spec));
          return offsets.partitionResult(partition(log)).get().offset() >= least;
        });
  }

  /** Guards the logs' purpose. A restore keeps no leader epochs. */
  void requireSeveralEpochs() throws Exception {
    for (Log log : Problem.without(kinds(), List.of(Log.RESTORED))) {
      try (TopicReader reader = new TopicReader(cluster.bootstrap(), log.topic())) {
        assertThat(reader.toEnd().stream().map(ConsumerRecord::leaderEpoch).distinct())
            .as("the leader epochs of " + log.topic())
            .hasSizeGreaterThan(1);
      }
    }
  }

  /** Adds a few records to each log. */
  void appendTails() throws Exception {
    for (Log log : kinds()) {
      append(log, TAIL_RECORDS);
    }
  }

  /** The committed records of any topic, as the current Java client reads them. */
  static List<Entry> stored(Cluster cluster, String topic) throws Exception {
    try (TopicReader reader = new TopicReader(cluster.bootstrap(), topic)) {
      return reader.toEnd().stream().map(Entry::of).toList();
    }
  }

  static TopicPartition partition(Log log) {
    return new TopicPartition(log.topic(), 0);
  }

  Set<Log> kinds() {
    return writers.keySet();
  }

  List<String> topics() {
    return kinds().stream().map(Log::topic).toList();
  }

  LogWriter writer(Log log) {
    return requireNonNull(writers.get(log));
  }

  @Override
  public void close() {
    if (source != null) {
      source.close();
    }
  }
}

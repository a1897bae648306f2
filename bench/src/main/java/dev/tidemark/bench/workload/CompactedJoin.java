package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Usage;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** What it takes to add a replica to a large compacted partition, and to compare it. */
final class CompactedJoin extends Workload {
  private static final List<String> SMALL_HEAP = List.of("env", "TIDEMARK_HEAP_OPTS=-Xmx256m");
  private static final int KEYS_PER_TOMBSTONE = 1_000;
  private static final int JOINING = 3;

  CompactedJoin() {
    super(
        "compacted-join",
        Subject.ANY_BROKER,
        null,
        """
        Three nodes, Tidemark's with 256 MiB of heap. Two hold a compacted partition of about six
        segments, from which tombstones have been removed. Its cleaner configs are then reset to their
        defaults. The third is added with a throttle, under
        1,000 writes per second, and all nodes restart in turn once it has copied a third. Then a
        Tidemark follower restarts without its checkpoint, so that its whole log is compared.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int keys : List.of(1_000_000, 10_000_000)) {
      try (Cluster cluster =
          trial.newCluster(ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.HTTP))) {
        cluster.start(SMALL_HEAP);
        new Round(trial, cluster, trial.sizing.count(keys)).run();
      }
    }
  }

  private static final class Round {
    private final Trial trial;
    private final Cluster cluster;
    private final int keys;
    private final Topic topic;
    private final TopicPartition partition;

    /** These give the log in a minute the history that takes days by default. */
    private final Map<String, String> fillConfigs;

    private long copiedBytes;
    private long lastSize;

    Round(Trial trial, Cluster cluster, int keys) throws Exception {
      this.trial = trial;
      this.cluster = cluster;
      this.keys = keys;
      this.fillConfigs =
          Map.of(
              "segment.bytes",
              "" + Math.max(1 << 20, 5 * keys),
              "delete.retention.ms",
              "0",
              "min.cleanable.dirty.ratio",
              "0.1");
      Map<String, String> configs = new HashMap<>(fillConfigs);
      configs.put("cleanup.policy", "compact");
      configs.put("min.insync.replicas", "1"); // Kafka's default; one of two replicas restarts
      configs.put("follower.replication.throttled.replicas", "0:" + JOINING);
      this.topic = cluster.topics().createEmpty(1, 1, configs);
      this.partition = new TopicPartition(topic.name(), 0);
    }

    void run() throws Exception {
      assign(1, 2);
      cluster.topics().awaitIsr(topic.partitions(), 1, 2);
      fillAndCompact(0, keys * 3 / 4);
      fillAndCompact(keys * 3 / 4, keys);
      restoreDefaults();
      Future<?> measurement =
          Tasks.start(() -> {
            join();
            if (trial.product() instanceof Tidemark) {
              compare();
            }
            return null;
          });
      try (var producer = cluster.clients().producer()) {
        while (!measurement.isDone()) {
          List<Future<?>> writes = new ArrayList<>();
          for (int i = 0; i < 100; i++) {
            writes.add(producer.send(new ProducerRecord<>(topic.name(), key(i), new byte[20])));
          }
          Trial.sleep(0.1);
          for (Future<?> write : writes) {
            write.get();
          }
        }
      }
      measurement.get();
    }

    private void restoreDefaults() throws Exception {
      List<AlterConfigOp> deletions =
          fillConfigs.keySet().stream()
              .map(
                  key -> new AlterConfigOp(new ConfigEntry(key, null), AlterConfigOp.OpType.DELETE))
              .toList();
      cluster
          .admin()
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic.name()), deletions))
          .all()
          .get();
    }

    private static byte[] key(int index) {
      return ByteBuffer.allocate(Integer.BYTES).putInt(index).array();
    }

    private void fillAndCompact(int from, int to) throws Exception {
      try (var producer = cluster.clients().with("batch.size", 1 << 16).producer()) {
        for (int i = from; i < to; i++) {
          var _ =
              producer.send(
                  new ProducerRecord<>(
                      topic.name(), key(i), i % KEYS_PER_TOMBSTONE == 0 ? null : new byte[20]));
        }
      }
      cluster.topics().requireRecords(topic, to);
      trial.observe(cluster, 16); // longer than the cleaner's backoff
      cluster.await(
          "idle cleaners",
          () -> trial.sizing.scale() < 1 || trial.observe(cluster, 2).percentOfCore() < 30);
    }

    private void assign(Integer... replicas) throws Exception {
      cluster
          .admin()
          .alterPartitionReassignments(
              Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(replicas)))))
          .all()
          .get();
    }

    private void join() throws Exception {
      long logBytes = sizeOn(1);
      throttle(Math.max(1 << 20, logBytes / 30));
      assign(1, 2, JOINING);
      cluster.await("a third of the copy", () -> pollCopy() >= logBytes / 3);
      throttle(1 << 18); // so that the copy outlasts the restarts
      for (int id = 1; id <= JOINING; id++) {
        restart(id);
      }
      throttle(Math.max(1 << 21, logBytes / 10));
      cluster.await("the copy", () -> sizeOn(1) <= pollCopy());
      long caughtUpNs = System.nanoTime();
      cluster.topics().awaitIsr(topic.partitions(), 1, 3);
      record("caught up until in the ISR, s", Trial.secondsSince(caughtUpNs));
      record("copied, times the log", (double) copiedBytes / lastSize);
    }

    private void throttle(long bytesPerSecond) throws Exception {
      var rate =
          new AlterConfigOp(
              new ConfigEntry("follower.replication.throttled.rate", "" + bytesPerSecond),
              AlterConfigOp.OpType.SET);
      cluster
          .admin()
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.BROKER, "" + JOINING), List.of(rate)))
          .all()
          .get();
    }

    private void restart(int id) throws Exception {
      cluster.stop(id);
      cluster.launch(id, SMALL_HEAP);
      cluster.await("the restarted node", () -> sizeOn(id) > 0 && pollCopy() > 0 && isrSize() >= 2);
    }

    private int isrSize() throws Exception {
      return cluster
          .admin()
          .describeTopics(List.of(topic.name()))
          .allTopicNames()
          .get()
          .values()
          .iterator()
          .next()
          .partitions()
          .get(0)
          .isr()
          .size();
    }

    /** Returns the size of the copy, and adds up its growth. */
    private long pollCopy() throws Exception {
      long size = sizeOn(JOINING);
      if (size >= 0) {
        copiedBytes += Math.max(0, size - lastSize);
        lastSize = size;
      }
      return size;
    }

    /** Returns -1 while the node has no open replica. */
    private long sizeOn(int id) throws Exception {
      return cluster.admin().describeLogDirs(List.of(id)).allDescriptions().get().values().stream()
          .flatMap(dirs -> dirs.values().stream())
          .flatMap(dir -> Stream.ofNullable(dir.replicaInfos().get(partition)))
          .mapToLong(replica -> replica.size())
          .findAny()
          .orElse(-1);
    }

    private void compare() throws Exception {
      cluster.stop(2);
      Files.delete(cluster.logDirectory(2).resolve("tidemark-checkpoint"));
      cluster.launch(2, SMALL_HEAP);
      cluster.await("the restarted follower", () -> sizeOn(2) > 0);
      Usage before = cluster.usage();
      cluster.topics().awaitIsr(topic.partitions(), 1, 3);
      Usage used = cluster.usage().since(before);
      record("comparison, s", used.seconds());
      record(
          "read by the follower for that, MB",
          cluster.metric(2, "tidemark_compare_read_bytes_total") / 1e6);
      record("RSS per node afterwards, MB", used.rssBytes() / 3e6);
    }

    private void record(String title, double value) {
      trial.record(String.format(Locale.ROOT, "%,d keys: %s", keys, title), value);
    }
  }
}

package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.PacedWriter;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Topics;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** What it costs to give a new broker its share. */
final class Balance extends Workload {
  private static final Pattern MOVE =
      Pattern.compile("(?m)^(\\S+balanced-\\d)-(\\d+) +\\S+ -> (\\S+)$");
  private static final int TOPICS = 4;
  private static final int PARTITIONS = 12;
  private static final List<Integer> BROKERS = List.of(1, 2, 3, 4);

  Balance() {
    super(
        "balance",
        Subject.ANY_BROKER,
        null,
        "Three of four nodes hold 2 GB in 48 partitions of four sizes. Both products get the moves that the checkout's `balance --dry-run` prints, at its default of 50 MB/s. Before and meanwhile, "
            + Latency.WRITER
            + "; the fourth node is one of its followers.");
  }

  @Override
  void run(Trial trial) throws Exception {
    try (Cluster cluster =
        trial.newCluster(
            new ClusterSpec(
                BROKERS.size(),
                0,
                ClusterSpec.Listeners.PLAIN,
                Map.of("auto.leader.rebalance.enable", "false")))) {
      cluster.start();
      WriteLoad.UNBATCHED.warmUp(trial, cluster, WriteLoad.UNBATCHED.title());

      for (int i = 1; i <= TOPICS; i++) {
        WriteLoad.fill(
            createOnThree(trial, cluster, Topics.PREFIX + "balanced-" + i),
            trial.sizing.count(200 * i));
      }
      trial.rig.run("sync"); // the fill's write-back belongs to neither measurement
      String plan =
          trial.rig.run(
              trial.checkout.release(trial.rig).resolve("bin/tidemark").toString(),
              "balance",
              "--dry-run",
              "--throttle=none",
              "--max-disk-percent=100",
              "--bootstrap-server=127.0.0.1:" + cluster.node(1).clientPort());
      List<Map<TopicPartition, Long>> before = sizes(cluster);
      Topic written = cluster.topics().create(1);
      p99Ms(written, () -> trial.observe(cluster, 15));
      trial.record(
          "Write latency p99 before, ms", p99Ms(written, () -> trial.observe(cluster, 20)));
      long startNs = System.nanoTime();
      trial.record(
          "Write latency p99 meanwhile, ms", p99Ms(written, () -> move(trial, cluster, plan)));
      trial.record("Time of the moves, s", Trial.secondsSince(startNs));
      trial.observe(cluster, 2); // until the old replicas are gone
      List<Map<TopicPartition, Long>> after = sizes(cluster);
      long[] totals = totals(after);
      for (int i = 0; i < after.size(); i++) {
        after.get(i).keySet().removeAll(before.get(i).keySet());
      }
      recordQuality(trial, "", totals(before), totals, Arrays.stream(totals(after)).sum());
    }
  }

  private static double p99Ms(Topic topic, Callable<?> meanwhile) throws Exception {
    return new Samples(PacedWriter.latenciesMs(topic, Latency.RECORDS_PER_SECOND, meanwhile))
        .percentile(99);
  }

  private static Topic createOnThree(Trial trial, Cluster cluster, String name) throws Exception {
    Map<Integer, List<Integer>> assignments = new HashMap<>();
    List<Endpoint> leaders = new ArrayList<>();
    for (int i = 0; i < PARTITIONS; i++) {
      List<Integer> replicas = List.of(1 + i % 3, 1 + (i + 1) % 3, 1 + (i + 2) % 3);
      assignments.put(i, replicas);
      leaders.add(cluster.endpoint(replicas.get(0)));
    }
    Map<String, String> configs =
        trial.product() instanceof Tidemark
            ? Map.of()
            : Map.of("follower.replication.throttled.replicas", "*");
    cluster
        .admin()
        .createTopics(List.of(new NewTopic(name, assignments).configs(configs)))
        .all()
        .get();
    Topic topic = new Topic(name, leaders);
    cluster.topics().writeToEach(topic.partitions(), 1, 0);
    return topic;
  }

  /**
   * The arrays have each broker's bytes. What is necessary is what those below the average lack.
   */
  static void recordQuality(
      Trial trial, String label, long[] before, long[] after, long movedBytes) {
    double share = Arrays.stream(after).average().orElseThrow();
    double necessary = Arrays.stream(before).mapToDouble(bytes -> Math.max(0, share - bytes)).sum();
    trial.record(
        "Furthest broker from an even share" + label + ", %",
        Arrays.stream(after)
            .mapToDouble(bytes -> 100 * Math.abs(bytes / share - 1))
            .max()
            .orElseThrow());
    trial.record("Bytes moved" + label + ", x the necessary", movedBytes / necessary);
  }

  private static List<Map<TopicPartition, Long>> sizes(Cluster cluster) throws Exception {
    List<Map<TopicPartition, Long>> brokers = new ArrayList<>();
    for (var dirs :
        new TreeMap<>(cluster.admin().describeLogDirs(BROKERS).allDescriptions().get()).values()) {
      Map<TopicPartition, Long> sizes = new HashMap<>();
      dirs.values()
          .forEach(dir ->
              dir.replicaInfos()
                  .forEach((partition, replica) -> sizes.put(partition, replica.size())));
      sizes.keySet().removeIf(one -> !one.topic().contains("balanced"));
      brokers.add(sizes);
    }
    return brokers;
  }

  private static long[] totals(List<Map<TopicPartition, Long>> brokers) {
    return brokers.stream()
        .mapToLong(sizes -> sizes.values().stream().mapToLong(bytes -> bytes).sum())
        .toArray();
  }

  private static boolean move(Trial trial, Cluster cluster, String plan) throws Exception {
    boolean isTidemark = trial.product() instanceof Tidemark;
    ConfigEntry rate =
        new ConfigEntry(
            isTidemark ? "tidemark.move.throttled.rate" : "follower.replication.throttled.rate",
            "50000000");
    Admin admin = cluster.admin();
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.BROKER, isTidemark ? "" : "4"),
                List.of(new AlterConfigOp(rate, AlterConfigOp.OpType.SET))))
        .all()
        .get();
    Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
    MOVE.matcher(plan)
        .results()
        .forEach(move ->
            moves.put(
                new TopicPartition(move.group(1), Integer.parseInt(move.group(2))),
                Optional.of(
                    new NewPartitionReassignment(
                        Stream.of(move.group(3).split(",")).map(Integer::valueOf).toList()))));
    admin.alterPartitionReassignments(moves).all().get();
    cluster.await(
        "the end of the moves",
        () -> {
          Trial.sleep(0.5);
          return admin.listPartitionReassignments().reassignments().get().isEmpty();
        });
    return true;
  }
}

package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.Rig;
import java.util.List;
import java.util.Map;

/** How much sooner a broker with an empty disk is in sync if its history is in a bucket. */
final class TieredReplace extends Workload {
  private static final int PARTITIONS = 3;
  private static final int SEGMENT_BYTES = 32 << 20;

  TieredReplace() {
    super(
        "tiered-replace",
        Subject.CHECKOUT,
        null,
        TieredSetup.METHOD
            + "A topic of 3 partitions has 10.5 GB, of which the tiered one keeps 0.5 GB on the"
            + " disks. A node gets `kill -9` and an empty log directory. The time runs from its"
            + " start until every ISR is full.");
  }

  @Override
  void run(Trial trial) throws Exception {
    long localBytes = trial.sizing.count(500) * 1_000_000L / PARTITIONS;
    double tiered =
        measure(trial, "Tiered", TieredSetup.keeping(localBytes, SEGMENT_BYTES), localBytes);
    double untiered = measure(trial, "Untiered", Map.of("segment.bytes", "" + SEGMENT_BYTES), -1);
    trial.record("Tiered / untiered", tiered / untiered);
  }

  private static double measure(
      Trial trial, String title, Map<String, String> config, long localBytes) throws Exception {
    try (TieredSetup setup = new TieredSetup(trial, Map.of())) {
      Cluster cluster = setup.cluster;
      Topic topic = setup.topics.create(PARTITIONS, 1, config);
      long records = PARTITIONS + WriteLoad.fill(topic, trial.sizing.count(10_500));
      long maxBytes = (localBytes + 2L * SEGMENT_BYTES) * cluster.size() * PARTITIONS;
      TieredSetup.await(() -> localBytes < 0 || bytesOnDisks(cluster, topic) <= maxBytes);
      trial.record(
          title + ", on each disk, MB", bytesOnDisks(cluster, topic) / 1e6 / cluster.size());
      int controller = cluster.activeController();
      int victim = cluster.next(controller);
      cluster.kill(victim);
      setup.topics.awaitIsr(topic.partitions(), controller, 2);
      Rig.delete(cluster.logDirectory(victim));
      trial.rig.run("sync");
      long startNs = System.nanoTime();
      setup.launchEmpty(victim);
      setup.topics.awaitIsr(topic.partitions(), controller, 3);
      double seconds = Trial.secondsSince(startNs);
      trial.record(title + ", until in sync, s", seconds);
      setup.topics.requireRecords(topic, records);
      return seconds;
    }
  }

  private static long bytesOnDisks(Cluster cluster, Topic topic) throws Exception {
    return cluster
        .admin()
        .describeLogDirs(List.of(1, 2, 3))
        .allDescriptions()
        .get()
        .values()
        .stream()
        .flatMap(logDirs -> logDirs.values().stream())
        .flatMap(logDir -> logDir.replicaInfos().entrySet().stream())
        .filter(replica -> replica.getKey().topic().equals(topic.name()))
        .mapToLong(replica -> replica.getValue().size())
        .sum();
  }
}

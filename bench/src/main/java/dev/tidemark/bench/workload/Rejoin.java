package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import java.util.Locale;
import java.util.Map;

/** How long a restarted follower takes to rejoin the ISR. */
final class Rejoin extends Workload {
  Rejoin() {
    super(
        "rejoin",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES.with(Map.of("tidemark.replica.compare.interval.ms", "1000")),
        """
        Three nodes; Tidemark compares its replicas every second. A follower of one partition gets
        `kill -9` and misses some records. The time runs from its restart until the ISR is full.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int round = 0; round < trial.sizing.rounds(1); round++) {
      measure(trial, 100, 10);
      measure(trial, 1_000, 10);
      measure(trial, 100, 1_000);
    }
  }

  private static void measure(Trial trial, int retainedMb, int missedMb) throws Exception {
    Cluster cluster = trial.cluster();
    Topics topics = cluster.topics();
    int leader = cluster.activeController();
    int follower = cluster.next(leader);
    Topic topic = topics.create(1, leader, Map.of());
    long records = WriteLoad.fill(topic, trial.sizing.count(retainedMb));
    trial.rig.run("sync");
    trial.observe(cluster, 8); // longer than a comparison and a checkpoint interval together
    cluster.kill(follower);
    topics.awaitIsr(topic.partitions(), leader, 2);
    records += WriteLoad.fill(topic, trial.sizing.count(missedMb));
    long startNs = System.nanoTime();
    cluster.launch(follower);
    topics.awaitIsr(topic.partitions(), leader, 3);
    trial.record(
        String.format(Locale.ROOT, "%,d MB retained, %,d MB missed, s", retainedMb, missedMb),
        Trial.secondsSince(startNs));
    topics.requireRecords(topic, 1 + records);
    topics.purge(topic);
  }
}

package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import java.util.Map;

/** How long a cluster takes to replace a leader that goes silent. */
final class Freeze extends Workload {
  Freeze() {
    super(
        "freeze",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes with their default timeouts. The time runs from SIGSTOP of a partition's leader
        until another broker acknowledges a write. A client that waits for the frozen leader
        notices only after its `request.timeout.ms`.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    for (int round = 0; round < trial.sizing.rounds(1); round++) {
      int victim = cluster.next(cluster.activeController());
      trial.record("Frozen leader replaced, s", secondsToReplace(trial, victim));
      trial.record(
          "The same if it is the active controller, s",
          secondsToReplace(trial, cluster.activeController()));
    }
  }

  private static double secondsToReplace(Trial trial, int victim) throws Exception {
    Cluster cluster = trial.cluster();
    Topics topics = cluster.topics();
    int survivor = cluster.next(victim);
    Topic topic = topics.create(1, victim, Map.of());
    topics.awaitIsr(topic.partitions(), survivor, 3);
    trial.observe(cluster, 2 * Math.random()); // anywhere between two heartbeats
    cluster.freeze(victim);
    long startNs = System.nanoTime();
    topics.writeToEach(topic.partitions(), survivor, victim);
    double seconds = Trial.secondsSince(startNs);
    cluster.thaw(victim);
    topics.awaitIsr(topic.partitions(), survivor, 3);
    topics.requireRecords(topic, 2);
    topics.delete(topic);
    return seconds;
  }
}

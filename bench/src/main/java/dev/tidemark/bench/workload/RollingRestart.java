package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import java.util.Collections;

/** How long a write can wait while the nodes restart one by one, as in a rolling update. */
final class RollingRestart extends Workload {
  private static final int RECORDS_PER_SECOND = 300;

  RollingRestart() {
    super(
        "rolling-restart",
        Subject.ANY_BROKER,
        null,
        """
        A Java producer with its defaults writes 300 records a second to six partitions in turn.
        Each of three nodes gets SIGTERM and is started again, from the last to the first. The next
        follows once the node is in every ISR, and for Tidemark also passes `/syncz`, the chart's
        readiness probe. Leaders return to their preferred replicas between the rounds. A write that
        fails ends the workload, and every acknowledged record is read back.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    try (Cluster cluster =
        trial.newCluster(ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.HTTP))) {
      cluster.start();
      Topic topic = cluster.topics().create(6);
      JavaClients clients = cluster.clients();
      long records = 0;
      for (int round = 0; round < trial.sizing.rounds(3); round++) {
        cluster.topics().awaitIsr(topic.partitions(), 1, cluster.size());
        cluster.electPreferredLeaders();
        JavaClients.Writes before =
            clients.writeToAll(topic, RECORDS_PER_SECOND, () -> trial.observe(cluster, 5));
        long startNs = System.nanoTime();
        JavaClients.Writes during =
            clients.writeToAll(
                topic,
                RECORDS_PER_SECOND,
                () -> {
                  for (int id = cluster.size(); id >= 1; id--) {
                    restart(trial, cluster, topic, id);
                  }
                  return null;
                });
        trial.record("Longest wait of a write, ms", Collections.max(during.latenciesMs()));
        trial.record("Restarting all nodes, s", Trial.secondsSince(startNs));
        records += before.latenciesMs().size() + during.latenciesMs().size();
        // Each producer starts with one more record, and so did each partition.
        clients.read(topic, records + 2 * (round + 1L) + topic.partitions().size(), value -> {});
      }
    }
  }

  private static void restart(Trial trial, Cluster cluster, Topic topic, int id) throws Exception {
    cluster.stop(id);
    cluster.topics().awaitIsr(topic.partitions(), cluster.next(id), cluster.size() - 1);
    cluster.launch(id);
    cluster.topics().awaitIsr(topic.partitions(), cluster.next(id), cluster.size());
    if (trial.product() instanceof Tidemark) {
      cluster.await("/syncz of node " + id, () -> cluster.passes(id, "/syncz"));
    }
  }
}

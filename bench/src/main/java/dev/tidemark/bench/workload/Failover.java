package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.JavaClients;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** How long writes pause when the leader's process dies. */
final class Failover extends Workload {
  Failover() {
    super(
        "failover",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        """
        Three nodes with their default timeouts. A Java producer writes 200 records a second to one
        partition, whose leader gets `kill -9`. The pause is the longest time between two
        acknowledgments. Every acknowledged record is read back, once and in order. The producer
        retries, and a write that still fails ends the workload.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      int victim = cluster.next(cluster.activeController());
      trial.record("Write pause, leader killed, s", pauseSeconds(trial, victim));
    }
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      trial.record(
          "The same if it is the active controller, s",
          pauseSeconds(trial, cluster.activeController()));
    }
  }

  private static double pauseSeconds(Trial trial, int victim) throws Exception {
    Cluster cluster = trial.cluster();
    Topic topic = cluster.topics().create(1, victim, Map.of());
    cluster.topics().awaitIsr(topic.partitions(), victim, 3);
    JavaClients.Writes writes =
        cluster
            .clients()
            .writeSteadily(
                topic,
                200,
                () -> {
                  trial.observe(cluster, 1 + 2 * Math.random()); // anywhere between two heartbeats
                  cluster.kill(victim);
                  return Trial.sleep(0.5);
                });
    requireInOrder(cluster, topic, writes.latenciesMs().size());
    cluster.topics().awaitIsr(topic.partitions(), cluster.next(victim), 2);
    cluster.launch(victim);
    cluster.topics().awaitIsr(topic.partitions(), cluster.next(victim), 3);
    cluster.topics().delete(topic);
    return writes.longestPauseMs() / 1000;
  }

  private static void requireInOrder(Cluster cluster, Topic topic, int count) throws Exception {
    // The steady writes follow the topic's first record and the producer's empty one.
    int skipped = 2;
    List<byte[]> values = new ArrayList<>();
    cluster.clients().read(topic, skipped + count, values::add);
    for (int i = 0; i < values.size() - skipped; i++) {
      if (ByteBuffer.wrap(values.get(skipped + i)).getInt() != i) {
        throw new IOException("Record " + i + " is missing or out of order after the failover");
      }
    }
  }
}

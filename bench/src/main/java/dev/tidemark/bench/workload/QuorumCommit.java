package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Batch;
import dev.tidemark.bench.load.FollowerProxy;
import dev.tidemark.bench.load.Streams;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Topics;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Measures the cost to writers of a slow or frozen follower, with ISR-based commit and with quorum
 * commit.
 */
final class QuorumCommit extends Workload {
  private static final int RECORDS_PER_SECOND = 500;

  QuorumCommit() {
    super(
        "quorum-commit",
        Subject.ANY_BROKER,
        null,
        """
        Three nodes with their default timeouts. A Java producer writes 500 records a second to one
        partition. A proxy delays one follower's Fetch requests by 100 ms for 8 s. Then a follower
        is frozen until it is out of the ISR. `majority` is a topic with `tidemark.commit.slack=1`.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    measure(trial, "ISR rule", Map.of());
    if (trial.product() instanceof Tidemark) {
      measure(trial, "`majority`", Map.of("tidemark.commit.slack", "1"));
    }
  }

  private static void measure(Trial trial, String rule, Map<String, String> config)
      throws Exception {
    try (Cluster cluster =
        trial.newCluster(ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.PROXIED))) {
      cluster.start();
      int controller = cluster.activeController();
      int leader = cluster.next(controller);
      int follower = cluster.next(leader);
      try (FollowerProxy proxy = new FollowerProxy()) {
        for (int id = 1; id <= cluster.size(); id++) {
          proxy.listen(cluster.node(id).proxyPort(), cluster.node(id).replicationPort());
        }
        Topic topic = cluster.topics().create(1, leader, config);
        Batch batch = Batch.of(1, 100, "none");
        Callable<Double> round = () -> Streams.produce(topic, batch, 1, 5, 3, Long.MAX_VALUE) / 3.0;
        WarmUp.untilSteady(trial, cluster, rule, 20, round);
        trial.record(rule + ", p99, ms", p99Ms(trial, cluster, topic));
        proxy.delay(follower);
        trial.record(rule + ", p99 with a slow follower, ms", p99Ms(trial, cluster, topic));
        proxy.delay(FollowerProxy.NOBODY);
        trial.record(
            rule + ", pause with a frozen follower, ms", pauseMs(cluster, topic, leader, follower));
        trial.record(
            rule + ", the same if it is the active controller, ms",
            pauseMs(cluster, topic, leader, controller));
      }
    }
  }

  private static double p99Ms(Trial trial, Cluster cluster, Topic topic) throws Exception {
    Callable<?> wait = () -> Trial.sleep(trial.sizing.seconds(8));
    var writes = cluster.clients().writeSteadily(topic, RECORDS_PER_SECOND, wait);
    return Samples.of(writes.latenciesMs()).percentile(99);
  }

  private static double pauseMs(Cluster cluster, Topic topic, int leader, int frozen)
      throws Exception {
    Topics topics = cluster.topics();
    topics.awaitIsr(topic.partitions(), leader, 3);
    Callable<?> freeze =
        () -> {
          cluster.freeze(frozen);
          topics.awaitIsr(topic.partitions(), leader, 2);
          return Trial.sleep(0.5);
        };
    var writes = cluster.clients().writeSteadily(topic, RECORDS_PER_SECOND, freeze);
    cluster.thaw(frozen);
    return writes.longestPauseMs();
  }
}

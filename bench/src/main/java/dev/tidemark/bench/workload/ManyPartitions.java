package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Topics;
import dev.tidemark.bench.rig.Usage;
import java.util.HashSet;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;

/** Creation, idling, failover and restart with many partitions. */
final class ManyPartitions extends Workload {
  private static final int PARTITIONS_PER_TOPIC = 2_000;
  private static final int SETTLE_SECONDS = 5;

  private final int standardCount;

  ManyPartitions(String name, Subject subject, int count) {
    super(
        name,
        subject,
        null,
        String.format(
            Locale.ROOT,
            "Three new nodes with %,d partitions, created %,d at a time. After 100 s of idling, a"
                + " node that is not the active controller gets `kill -9` and is restarted. With"
                + " `--rounds`, that is repeated 5 s after a write to every partition, and then"
                + " done once to the active controller.",
            count,
            PARTITIONS_PER_TOPIC));
    this.standardCount = count;
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES);
    cluster.start();
    Topics topics = cluster.topics();
    Set<TopicPartition> all = new HashSet<>();
    long startNs = System.nanoTime();
    for (int left = trial.sizing.partitions(standardCount);
        left > 0;
        left -= PARTITIONS_PER_TOPIC) {
      all.addAll(topics.create(Math.min(left, PARTITIONS_PER_TOPIC)).partitions());
    }
    trial.record("Create them and write a record to each, s", Trial.secondsSince(startNs));
    trial.rig.run("sync");
    // Replicas compare new records within 90 s, which would overlap later steps by chance.
    trial.record("CPU of the next 95 s, s", trial.observe(cluster, 95).cpuSeconds());
    Usage idle = trial.observe(cluster, 5);
    trial.record("Idle RSS, MB", idle.rssBytes() / 1e6);
    trial.record("Idle CPU, % of a core", idle.percentOfCore());

    int rounds = trial.sizing.rounds(1);
    for (int round = 0; round < rounds; round++) {
      int controller = cluster.activeController();
      int epoch = quorumEpoch(cluster);
      int victim = cluster.next(controller);
      Outcome outcome = failOver(cluster, all, victim, controller);
      trial.record(Rows.MANY_PARTITIONS_FAILOVER, outcome.seconds);
      trial.record("Partitions that it led", outcome.partitions);
      trial.record("CPU of the other nodes meanwhile, s", outcome.used.cpuSeconds());
      trial.record("JIT compilers, % of that", 100 * outcome.used.jitShare());
      if (outcome.used.jitShare() <= WarmUp.MAX_JIT_SHARE) {
        trial.record("Failover in the warm rounds, s", outcome.seconds);
      }

      topics.awaitIsr(all, controller, 2);
      int epochAfterFailover = quorumEpoch(cluster);
      trial.record("Controller elections during the failover", epochAfterFailover - epoch);
      startNs = System.nanoTime();
      cluster.launch(victim);
      topics.awaitIsr(all, controller, 3);
      trial.record("Restart until every ISR is full, s", Trial.secondsSince(startNs));
      if (rounds > 1) {
        cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions().get();
        topics.writeToEach(all, 1, 0);
        Trial.sleep(SETTLE_SECONDS);
      }
      trial.record("Controller elections afterwards", quorumEpoch(cluster) - epochAfterFailover);
    }
    if (rounds > 1) {
      int controller = cluster.activeController();
      trial.record(
          "Failover of the active controller, s",
          failOver(cluster, all, controller, cluster.next(controller)).seconds);
    }
  }

  /** An election delays a failover, and leaves the next one to a controller with cold code. */
  private static int quorumEpoch(Cluster cluster) throws Exception {
    return (int) cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderEpoch();
  }

  private record Outcome(int partitions, double seconds, Usage used) {}

  private static Outcome failOver(
      Cluster cluster, Set<TopicPartition> all, int victim, int survivor) throws Exception {
    Topics topics = cluster.topics();
    topics.awaitIsr(all, survivor, 3);
    Set<TopicPartition> led =
        Objects.requireNonNull(
            topics.byLeader(all, survivor).get(victim), "The node leads nothing");
    long startNs = System.nanoTime();
    cluster.kill(victim);
    Usage before = cluster.usage();
    topics.writeToEach(led, survivor, victim);
    return new Outcome(led.size(), Trial.secondsSince(startNs), cluster.usage().since(before));
  }
}
